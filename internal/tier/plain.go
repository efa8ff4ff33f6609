//go:build !harness

package tier

const harness = false
