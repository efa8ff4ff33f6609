//go:build unix

package transport

import (
	"net/netip"
	"os"
	"strconv"
	"syscall"
)

// LocalAddresses returns the local host:port of each socket of this process.
func LocalAddresses() map[string]bool {
	local := map[string]bool{}
	files, _ := os.ReadDir("/dev/fd") // Without that directory, no socket is known.
	for _, f := range files {
		fd, _ := strconv.Atoi(f.Name())
		switch address, _ := syscall.Getsockname(fd); at := address.(type) {
		case *syscall.SockaddrInet4:
			local[netip.AddrPortFrom(netip.AddrFrom4(at.Addr), uint16(at.Port)).String()] = true
		case *syscall.SockaddrInet6:
			local[netip.AddrPortFrom(netip.AddrFrom16(at.Addr).Unmap(), uint16(at.Port)).String()] = true
		}
	}
	return local
}
