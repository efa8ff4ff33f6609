package main

import (
	"fmt"
	"os"
	"strings"
)

// counter merges each batch into totals. It keeps the messages in a file, so that it counts none twice.
func counter(write sink) sink {
	seen := map[string]bool{}
	file, err := os.OpenFile(*dir+"/seen", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	check(err)
	if stored, _ := os.ReadFile(file.Name()); *bug != "forgets" {
		for _, m := range strings.Fields(string(stored)) {
			seen[m] = true
		}
	}
	return func(messages []string) error {
		for _, m := range messages {
			seen[m] = true
			fmt.Fprintln(file, m)
		}
		return write([]string{fmt.Sprint("total ", len(seen), " ", messages[len(messages)-1])})
	}
}
