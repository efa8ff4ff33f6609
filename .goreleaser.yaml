# The binaries of a release, which .github/workflows/release.yml builds for each tag.
version: 2
project_name: faultgate

builds:
  - main: ./testenv/cmd/faultgate
    env: [CGO_ENABLED=0]
    goos: [linux, darwin]
    goarch: [amd64, arm64]
    # With the path of its source, the command would take a directory of that name for its checkout.
    flags: [-trimpath, -buildvcs=true]
    ldflags: [-s -w]
    mod_timestamp: "{{ .CommitTimestamp }}"
    hooks:
      # The command downloads its cases with the module version that Go has recorded in it. That differs from the tag if
      # the tree has changes, or if the tag is no valid version of this module.
      post: >-
        sh -c '{{ .IsSnapshot }} || go version -m "$0" | cut -f 2,4 | grep -qxF "$(printf "mod\t%s" "$1")" ||
        { echo "$0 was not built as version $1"; exit 1; }' "{{ .Path }}" "{{ .Tag }}"

archives:
  # Without the version in its name, the latest archive has a constant URL.
  - name_template: "{{ .ProjectName }}_{{ .Os }}_{{ .Arch }}"
    files: [LICENSE]

checksum:
  name_template: checksums.txt

changelog:
  disable: true

release:
  prerelease: auto
