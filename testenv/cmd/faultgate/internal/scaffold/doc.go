// Package scaffold writes new tests. A [Case] is the skeleton of a case, which compiles and fails at the call that is
// still to be written. A [ClientTest] is the same in any module, or a conformance test of a client, which is a copy of
// the client's adapter.
package scaffold
