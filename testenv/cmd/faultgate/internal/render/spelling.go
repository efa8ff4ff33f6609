package render

import (
	"strings"
)

// NearestName returns the name that a word is probably a misspelling of, or "".
func NearestName(word string, names []string) (found string) {
	word = strings.ToLower(word)
	maxEdits := min(len(word)/3+1, 3)
	best := maxEdits + 1
	for _, name := range names {
		if len(word) > len(name)+best {
			continue
		}
		if d := editDistance(word, name); d < best {
			best, found = d, name
		}
	}
	return found
}

func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0]++
		for j := range len(b) {
			if a[i] != b[j] {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
