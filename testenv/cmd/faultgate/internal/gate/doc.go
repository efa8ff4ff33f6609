// Package gate has the rules that compare the results of a base and a head. They are pure functions.
package gate
