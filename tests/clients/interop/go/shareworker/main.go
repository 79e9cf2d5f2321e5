// SPDX-License-Identifier: Apache-2.0
// A worker of interop_queues_test.py on franz-go: prints and accepts numbers, rejects other jobs, and first releases some.
// For interop_failing_jobs_test.py, it dies of a poison job, and releases all jobs while the file $OUTAGE exists.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const poisoned = 9 // exit status

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	if err != nil {
		log.Fatal(err)
	}
	for {
		client.PollFetches(context.Background()).EachRecord(func(job *kgo.Record) {
			_, noOutage := os.Stat(os.Getenv("OUTAGE"))
			switch number, err := strconv.Atoi(string(job.Value)); {
			case strings.HasPrefix(string(job.Value), "poison"):
				time.Sleep(100 * time.Millisecond) // lets the client fetch ahead, as during a real job
				os.Exit(poisoned)
			case noOutage == nil:
				job.Ack(kgo.AckRelease)
			case err != nil:
				job.Ack(kgo.AckReject)
			case number%100 == 0 && job.DeliveryCount() == 1:
				job.Ack(kgo.AckRelease)
			default:
				fmt.Println(number)
				job.Ack(kgo.AckAccept)
			}
		})
	}
}
