package main

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"time"
)

// databaseSink writes to a server that confirms each line, and stores the rows of a transaction at its COMMIT.
func databaseSink(address string) sink {
	var conn net.Conn
	var responses *bufio.Reader
	call := func(line string) (err error) {
		if conn == nil {
			if conn, err = net.Dial("tcp", address); err != nil {
				return err
			}
			responses = bufio.NewReader(conn)
		}
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		if _, err = fmt.Fprintln(conn, line); err == nil {
			_, err = responses.ReadString('\n')
		}
		if err != nil {
			conn.Close()
			conn = nil
		}
		return err
	}
	return func(messages []string) error {
		if err := call("INSERT " + strings.Join(messages, " ")); err != nil {
			return err
		}
		if err := call("COMMIT"); *bug != "ignores-commit" {
			return err
		}
		return nil
	}
}
