package link

import (
	"hash/maphash"
	"math/bits"
	"time"
)

const (
	// maxExactSize is the largest size that tells requests apart. Larger ones mostly carry data, and arrive in several parts,
	// so only their magnitude counts.
	maxExactSize = 512
	maxVerbSize  = 8
	// minPollInterval exceeds the time between two statements of a transaction.
	minPollInterval = 10 * time.Millisecond
)

var seed = maphash.MakeSeed()

// outline is what stays the same when a client sends a request again, also with TLS or with a new request ID.
type outline struct {
	// verb has the letters with which the request begins.
	verb string
	size int
}

func outlineOf(request []byte) outline {
	letters := 0
	for letters < min(len(request), maxVerbSize) && isLetter(request[letters]) {
		letters++
	}
	size := len(request)
	if size > maxExactSize {
		size = 1 << bits.Len(uint(size))
	}
	return outline{verb: string(request[:letters]), size: size}
}

func isLetter(b byte) bool { return 'a' <= b && b <= 'z' || 'A' <= b && b <= 'Z' }

// step identifies a place in a dialogue of an unknown protocol. It is the same on every connection, so sixteen pollers have no
// more steps than one. The previous request tells the COMMIT of one transaction from that of another.
type step struct {
	previous, request outline
	// repeat counts the requests with this outline that came directly before this one.
	repeat int
}

// trail follows the requests of one connection.
type trail struct {
	latest step
	// digest is the hash of the latest request, and activeAt the time of that request or of its response.
	digest   uint64
	activeAt time.Time
}

// advance moves to the step of the next request. It reports whether the request repeats the outline of the previous one, and
// is no poll, which is the same request again after a pause.
func (t *trail) advance(request []byte) (continuesRun bool) {
	next := step{previous: t.latest.request, request: outlineOf(request)}
	if next.request == next.previous {
		next.repeat = t.latest.repeat + 1
	}
	digest := maphash.Bytes(seed, request)
	isPoll := digest == t.digest && time.Since(t.activeAt) >= minPollInterval
	*t = trail{latest: next, digest: digest, activeAt: time.Now()}
	return next.repeat > 0 && !isPoll
}
