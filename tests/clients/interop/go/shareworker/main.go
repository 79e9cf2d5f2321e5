// SPDX-License-Identifier: Apache-2.0
// A worker of interop_queues_test.py on franz-go: prints and accepts numbers, rejects other jobs, and first releases some.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	if err != nil {
		log.Fatal(err)
	}
	for {
		client.PollFetches(context.Background()).EachRecord(func(job *kgo.Record) {
			switch number, err := strconv.Atoi(string(job.Value)); {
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
