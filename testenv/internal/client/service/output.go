package service

import "slices"

// Valve holds back what a service writes. Package valve has the usual implementation, and describes the methods.
type Valve interface {
	Close()
	Held() int
	Step()
	KeepOne()
	Open()
	Drop()
}

// Output is a place at which the harness can hold a service's work before it is stored.
type Output struct {
	// Name is for the timeline, such as "the link to the database".
	Name string
	Valve
}

// AddOutput registers an output, which [Runner.Redeploy] and [Runner.Kill] then hold.
func (s *Set) AddOutput(name string, v Valve) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outputs = append(s.outputs, Output{name, v})
}

// Outputs returns the outputs in the order in which they were added.
func (s *Set) Outputs() []Output {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clip(s.outputs)
}
