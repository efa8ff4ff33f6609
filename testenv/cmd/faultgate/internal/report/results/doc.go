// Package results reads what tests report: a go test -json stream, or a stored report. Package gate judges it.
//
// A test that belongs to the suite reports its case, its versions and its verdict with t.Attr, which the stream carries
// as "attr" events. Such a test becomes a [Cell]. A test without a case gets one only among the user's own tests.
// Otherwise, if it fails, it is listed separately, as is a package that failed without a failed test. Problems that neither
// client nor broker caused, such as a build error or an interrupted run, are environment failures.
package results
