// SPDX-License-Identifier: Apache-2.0

// Command histories records the history of Kafka clients, or judges one.
//
//	histories record [flags] FILE BROKER...   obeys the lines of its input, and writes FILE when that ends
//	histories check FILE                      prints a report as JSON; exit status 1 if it has anomalies
//
// The lines are "old NODE" and "new NODE" (the release that a node runs), "start", "note TEXT", "ballast",
// "finish" and "restored". Each is answered with "done".
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"chronik.dev/histories/check"
	"chronik.dev/histories/history"
	"chronik.dev/histories/workload"
)

func main() {
	var err error
	switch {
	case len(os.Args) > 3 && os.Args[1] == "record":
		err = record(os.Args[2:])
	case len(os.Args) == 3 && os.Args[1] == "check":
		err = judge(os.Args[2])
	default:
		err = fmt.Errorf("usage: histories record [flags] FILE BROKER... | histories check FILE")
	}
	if err != nil {
		log.Print(err)
		os.Exit(2)
	}
}

func record(arguments []string) (err error) {
	var options workload.Options
	flags := flag.NewFlagSet("record", flag.ExitOnError)
	flags.Uint64Var(&options.Seed, "seed", 1, "the seed of the clients' choices")
	flags.Float64Var(&options.Slowdown, "slowdown", 1, "multiplies the pauses of the clients")
	flags.BoolVar(&options.Tiered, "tiered", false, "use a tiered and a compacted topic")
	flags.Func("ca", "the authority of the brokers; turns on TLS and SASL", options.Trust)
	flags.DurationVar(&options.Recovery, "recovery", time.Minute, "the longest wait for the cluster after the last fault")
	flags.Parse(arguments)
	options.Brokers = flags.Args()[1:]
	clients := workload.New(options)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); fmt.Println("done") {
		if err := obey(clients, input.Text()); err != nil {
			return err
		}
	}
	clients.Recorder.Inspect(func(ops []*history.Op) { err = history.Write(flags.Arg(0), ops) })
	return err
}

func obey(clients *workload.Workload, line string) error {
	switch command, argument, _ := strings.Cut(line, " "); command {
	case "old", "new":
		node, err := strconv.Atoi(argument)
		if err != nil {
			return err
		}
		clients.SetOld(node, command == "old")
	case "start":
		return clients.Start()
	case "note":
		clients.Note(argument)
	case "ballast":
		clients.Ballast()
	case "finish":
		clients.Finish()
	case "restored":
		clients.ReadRestored()
	default:
		return fmt.Errorf("unknown command %q", command)
	}
	return nil
}

func judge(path string) error {
	ops, err := history.Read(path)
	if err != nil {
		return err
	}
	report := check.All(ops, time.Minute)
	encoder := json.NewEncoder(os.Stdout)
	encoder.SetIndent("", " ")
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(report); err != nil {
		return err
	}
	if len(report.Anomalies) > 0 {
		os.Exit(1)
	}
	return nil
}
