// Forward copies messages from an input to an output. It is correct unless -bug names a mistake.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

var (
	kind    = flag.String("kind", "kafka", "the broker")
	brokers = flag.String("brokers", "", "its addresses")
	in      = flag.String("in", "stdin", "a topic, stdin or a URL")
	out     = flag.String("out", "stdout", "a topic, stdout, a URL, db://HOST:PORT or an absolute path")
	group   = flag.String("group", "", "the consumer group")
	dir     = flag.String("dir", "", "where the lock file is")
	bug     = flag.String("bug", "", "the mistake")
	also    = flag.String("also", "", "a further mistake, in the connections to Kafka")
	sevens  = flag.String("sevens", "", "the Kafka topic for the messages whose ID ends with 7, or drop")
	retries = flag.String("retries", "", "the Kafka topic for the messages whose write has failed")
	reply   = flag.Bool("reply", false, "write to the Kafka topic in the first header of the latest message")
	count   = flag.Bool("count", false, "write only the number of distinct messages so far, with the last message of each batch")
	header  = flag.Bool("header", false, "write the first header of a Kafka record in place of its value")
	batch   = flag.Int("batch", 0, "how many messages have to be there before any is written")
	each    = flag.Duration("each", 0, "how long a message takes")
	delay   = flag.Duration("delay", 0, "how long the start takes")
	warmUp  = flag.Duration("warm-up", 0, "how long the first message takes in addition")
	timed   = flag.Duration("commit-every", 20*time.Second, "the interval of the bug timer-commits")
	library = flag.String("library", "kgo", "the name under which the client introduces itself to Kafka")
	schema  = flag.Bool("schema", false, "give Pulsar's consumer a schema")

	ca     = flag.String("ca", "", "the file with the CA")
	cert   = flag.String("cert", "", "the file with the client's certificate")
	key    = flag.String("key", "", "the file with its key")
	user   = flag.String("user", "", "the user of SCRAM-SHA-512, or the access key")
	secret = flag.String("secret", "", "the password, token or secret key")
)

type (
	// source returns messages, and the function that acknowledges them.
	source func(ctx context.Context) (messages []string, commit func())
	sink   func(messages []string) error
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	flag.Parse()
	time.Sleep(*delay)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	switch *bug {
	case "ignores-sigterm":
		ctx = context.Background()
	case "waits":
		<-ctx.Done()
	case "stale-lock":
		_, err := os.OpenFile(*dir+"/lock", os.O_CREATE|os.O_EXCL, 0o600)
		check(err)
		defer os.Remove(*dir + "/lock")
	}
	write := newSink()
	if *retries != "" {
		write = parkOnFailure(write)
	}
	if *count {
		write = counter(write)
	}
	switch {
	case *in == "stdin":
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			deliver(context.Background(), write, []string{lines.Text()})
		}
	case strings.HasPrefix(*in, "http://"):
		serve(ctx, write)
	default:
		consume(ctx, map[string]func() source{"kafka": kafkaSource, "pulsar": pulsarSource, "rocketmq": rocketMQSource}[*kind](), write)
	}
}

func consume(ctx context.Context, poll source, write sink) {
	timer := time.NewTimer(0)
	var outbox []string
	defer func() {
		if len(outbox) > 0 {
			_ = write(outbox)
		}
	}()
	for ctx.Err() == nil {
		messages, commit := poll(ctx)
		for len(messages) < *batch && ctx.Err() == nil {
			more, commitMore := poll(ctx)
			commitEarlier := commit
			messages = append(messages, more...)
			commit = func() { commitEarlier(); commitMore() }
		}
		time.Sleep(time.Duration(len(messages)) * *each)
		if len(messages) > 0 {
			time.Sleep(*warmUp)
			*warmUp = 0
		}
		switch {
		case len(messages) == 0:
			continue
		case *bug == "commits-first":
			commit()
			commit = func() {} // A kill at a second commit, after the write, would lose nothing.
		case *bug == "timer-commits": // like an automatic commit of all that was polled
			timer.Stop()
			timer = time.AfterFunc(time.Until(time.Now().Truncate(*timed).Add(*timed)), commit)
			commit = func() {}
		case *bug == "no-commit":
			commit = func() {}
		case *bug == "reorders":
			slices.Reverse(messages)
		case *bug == "drops-id":
			messages = slices.Repeat([]string{"done"}, len(messages))
		case *bug == "keeps-failed":
			if write(messages) != nil {
				outbox = append(outbox, messages...)
			}
			commit()
			continue
		case *bug == "no-flush":
			select {
			case <-time.After(time.Second):
			case <-ctx.Done():
				commit()
				return
			}
		}
		if deliver(ctx, write, messages) {
			commit()
		}
	}
}

// deliver retries until the messages are written, and reports whether they count as written.
func deliver(ctx context.Context, write sink, messages []string) bool {
	for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		err := write(messages)
		if err == nil {
			return true
		}
		log.Print(err)
		if *bug == "drops-failed" {
			return true
		}
	}
	return false
}

func serve(ctx context.Context, write sink) {
	server := &http.Server{Addr: strings.Split(*in, "/")[2], Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			return
		}
		body, err := io.ReadAll(r.Body)
		if *bug == "accepts-first" {
			go deliver(ctx, write, []string{string(body)})
		} else if err != nil || write([]string{string(body)}) != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})}
	go func() { check(server.ListenAndServe()) }()
	<-ctx.Done()
}

func newSink() sink {
	file := os.Stdout
	switch {
	case strings.HasPrefix(*out, "http://"):
		return func(messages []string) error {
			response, err := http.Post(*out, "text/plain", strings.NewReader(strings.Join(messages, "\n")))
			if err == nil && response.Body.Close() == nil && response.StatusCode != http.StatusOK {
				return fmt.Errorf("the output responds with %s", response.Status)
			}
			return err
		}
	case strings.HasPrefix(*out, "db://"):
		return databaseSink(strings.TrimPrefix(*out, "db://"))
	case strings.HasPrefix(*out, "/"):
		mode := os.O_APPEND
		if *bug == "truncates" {
			mode = os.O_TRUNC
		}
		var err error
		file, err = os.OpenFile(*out, os.O_CREATE|os.O_WRONLY|mode, 0o600)
		check(err)
	case *out != "stdout":
		return map[string]func() sink{"kafka": kafkaSink, "pulsar": pulsarSink, "rocketmq": rocketMQSink}[*kind]()
	}
	return func(messages []string) error {
		_, err := fmt.Fprintln(file, strings.ToUpper(strings.Join(messages, "\n")))
		return err
	}
}
