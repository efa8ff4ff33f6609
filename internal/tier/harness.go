//go:build harness

package tier

const harness = true
