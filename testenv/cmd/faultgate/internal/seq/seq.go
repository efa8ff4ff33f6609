// Package seq has the functions on slices that the standard library lacks.
package seq

// Count returns how many items satisfy is.
func Count[T any](items []T, is func(T) bool) int {
	n := 0
	for _, item := range items {
		if is(item) {
			n++
		}
	}
	return n
}

// All reports whether every item satisfies is. It is true for no items.
func All[T any](items []T, is func(T) bool) bool { return Count(items, is) == len(items) }

// Filter returns a new slice of the items that satisfy is.
func Filter[S ~[]T, T any](items S, is func(T) bool) S {
	var some S
	for _, item := range items {
		if is(item) {
			some = append(some, item)
		}
	}
	return some
}

// Map returns what convert makes of each item. It is nil for no items.
func Map[T, R any](items []T, convert func(T) R) (converted []R) {
	for _, item := range items {
		converted = append(converted, convert(item))
	}
	return converted
}
