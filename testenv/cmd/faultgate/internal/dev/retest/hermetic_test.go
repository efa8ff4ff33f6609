package main

import "github.com/brokerfault/brokerfault/internal/hermetic"

func init() { hermetic.Isolate() }
