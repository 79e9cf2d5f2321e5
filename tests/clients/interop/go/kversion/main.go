// SPDX-License-Identifier: Apache-2.0
// kversion BROKER prints the release of Kafka that franz-go takes the broker for. kminion and Redpanda Console show this text.
package main

import (
	"context"
	"fmt"
	"os"

	"chronik.dev/interop"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(os.Args[1]))
	interop.Check(err)
	brokers, err := kadm.NewClient(client).ApiVersions(context.Background())
	interop.Check(err)
	for _, broker := range brokers.Sorted() {
		interop.Check(broker.Err)
		fmt.Println(broker.VersionGuess())
	}
}
