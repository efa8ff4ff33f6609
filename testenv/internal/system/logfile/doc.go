// Package logfile limits the disk space of a log to which another process appends.
//
// The file keeps its size, so the offsets that its readers hold stay valid. Only Linux can do that: elsewhere, and on a
// file system without sparse files, the log stays whole.
package logfile
