//go:build ruleguard

// Package gorules has the rules that keep one step on a line. gocritic's ruleguard reads them when .ci/lint runs.
// Its own check initClause finds a call or an increment in the first clause of an if or a switch.
package gorules

import "github.com/quasilyte/go-ruleguard/dsl"

// hiddenAssignment finds an assignment in the first clause of an if or a switch. An error may be assigned there, as is
// usual in Go.
func hiddenAssignment(m dsl.Matcher) {
	m.Match(`$*_ = $*_`, `$_ += $_`, `$_ -= $_`, `$_ *= $_`, `$_ /= $_`, `$_ |= $_`, `$_ &= $_`).
		Where((m["$$"].Node.Parent().Is(`IfStmt`) || m["$$"].Node.Parent().Is(`SwitchStmt`)) &&
			!m["$$"].Text.Matches(`^([^=]+, )?err = `)).
		Report(`write this assignment on a line of its own`)
}

// untestedVariable finds an if whose condition does not use the variables of its first clause.
func untestedVariable(m dsl.Matcher) {
	m.Match(
		`if $x := $_; $condition { $*_ }`,
		`if $x := $_; $condition { $*_ } else { $*_ }`,
		`if $x := $_; $condition { $*_ } else if $*_ { $*_ }`,
		`if $*_, $x = $_; $condition { $*_ }`,
	).
		Where(!m["condition"].Contains(`$x`)).
		Report(`the condition does not test $x, so set it on a line of its own`)

	m.Match(
		`if $x, $y := $*_; $condition { $*_ }`,
		`if $x, $y := $*_; $condition { $*_ } else { $*_ }`,
		`if $x, $y := $*_; $condition { $*_ } else if $*_ { $*_ }`,
	).
		Where(!m["condition"].Contains(`$x`) && !m["condition"].Contains(`$y`)).
		Report(`the condition tests neither $x nor $y, so set them on a line of their own`)
}

// packedAssignment finds a statement that assigns three or more separate values.
func packedAssignment(m dsl.Matcher) {
	m.Match(`$*_ = $_, $_, $_, $*_`, `$*_ := $_, $_, $_, $*_`).
		Report(`assign these values on lines of their own`)
}
