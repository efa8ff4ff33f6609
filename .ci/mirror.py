"""mirror.py REPOSITORY PORT USER:PASSWORD serves a local Maven repository as a mirror, and as a proxy for any mirror."""
import base64
import hashlib
import http.server
import pathlib
import sys
import urllib.parse

repository, port, credentials = sys.argv[1:]


class Mirror(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.headers["Authorization"] != "Basic " + base64.b64encode(credentials.encode()).decode():
            return self.respond(401)
        path = urllib.parse.urlsplit(self.path).path
        file = pathlib.Path(repository + path.removesuffix(".sha1"))
        if file.name == "maven-metadata.xml":  # A local repository names it after its source.
            file = next(file.parent.glob("maven-metadata-*.xml"), file)
        if ".." in file.parts or not file.is_file():
            return self.respond(404)
        body = file.read_bytes()
        self.respond(200, hashlib.sha1(body).hexdigest().encode() if path.endswith(".sha1") else body)

    def respond(self, status, body=b""):
        self.send_response(status)
        self.send_header("WWW-Authenticate", 'Basic realm="mirror"')
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


http.server.ThreadingHTTPServer(("", int(port)), Mirror).serve_forever()
