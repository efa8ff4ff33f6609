package acceptance

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// asBilling is the first argument with which this test binary is the program under test, so no test has to build one.
const asBilling = "consume"

// These are the ways in which the program can differ from a plain consumer. They are short, so that no log hides them.
const (
	isStatic       = "s"
	usesKIP848     = "k"
	commitsEarly   = "e"
	ignoresSIGTERM = "i"
)

func init() {
	if len(os.Args) == 3 && os.Args[1] == asBilling {
		runBilling(os.Args[2])
		os.Exit(0)
	}
}

// runBilling prints the value of each message. It exits if it finds the file that POISON names.
func runBilling(mode string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	options := []kgo.Opt{
		kgo.SeedBrokers(os.Getenv("BROKER")), kgo.ConsumerGroup(os.Getenv("GROUP")), kgo.ConsumeTopics(os.Getenv("TOPIC")),
		kgo.DisableAutoCommit(), kgo.HeartbeatInterval(moment), kgo.FetchMaxWait(moment),
	}
	if timeout, err := time.ParseDuration(os.Getenv("SESSION")); err == nil {
		options = append(options, kgo.SessionTimeout(timeout))
	}
	switch mode {
	case isStatic:
		options = append(options, kgo.InstanceID(fmt.Sprint("pod-", os.Getpid())))
	case usesKIP848:
		options = append(options, kgo.ServerSideBalancer())
	case ignoresSIGTERM:
		ctx = context.Background()
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Panic(err)
	}
	defer client.Close()
	fmt.Println("billing has started with", os.Getenv("PASSWORD"))
	for ctx.Err() == nil {
		orders := client.PollFetches(ctx).Records()
		if mode == commitsEarly {
			_ = client.CommitRecords(context.Background(), orders...)
		}
		for _, order := range orders {
			exitOnTrouble()
			fmt.Printf("%s\n", order.Value)
		}
		_ = client.CommitRecords(context.Background(), orders...) // The next commit covers these orders too.
	}
}

func exitOnTrouble() {
	if _, err := os.Stat(os.Getenv("POISON")); err == nil {
		log.Fatal("the state is corrupt")
	}
}
