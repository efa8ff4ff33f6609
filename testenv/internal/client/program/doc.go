// Package program runs the user's program as a process. It starts the process under the supervisor, restarts it after an
// exit, limits its variables, keeps its log, and hides its secrets.
package program
