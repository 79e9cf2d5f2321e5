// SPDX-License-Identifier: Apache-2.0
// franz-go; the commands are in ../../README.md.
package main

import (
	"context"
	"log"
	"os"
	"slices"
	"time"

	"chronik.dev/interop"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func client(brokers []string, more ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(secured(more), kgo.SeedBrokers(brokers...))...)
	interop.Check(err)
	return client
}

func admin(brokers []string, topic string) {
	ctx := context.Background()
	admin := kadm.NewClient(client(brokers))
	defer admin.Close()
	_, err := admin.CreateTopic(ctx, 3, -1, nil, topic)
	interop.Check(err)
	details, err := admin.ListTopics(ctx, topic)
	interop.Check(err)
	interop.Say("partitions", len(details[topic].Partitions))
	_, err = admin.DeleteTopic(ctx, topic)
	interop.Check(err)
	details, err = admin.ListTopics(ctx)
	interop.Check(err)
	if !details.Has(topic) {
		interop.Say("deleted")
	}
}

func produce(brokers []string, topic, codec string) {
	codecs := map[string]kgo.CompressionCodec{"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(),
		"snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression()}
	client := client(brokers, kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(codecs[codec]))
	ctx := context.Background()
	interop.Lines(func(key, value string) {
		record := &kgo.Record{Key: []byte(key), Value: []byte(value), Headers: []kgo.RecordHeader{{Key: "h", Value: []byte(value)}}}
		client.Produce(ctx, record, func(r *kgo.Record, err error) {
			if err != nil {
				interop.Say("failed", value, err)
			} else {
				interop.Say("acked", value, r.Partition, r.Offset)
			}
		})
	})
	interop.Check(client.Flush(ctx))
	client.Close()
}

func consume(brokers []string, topic, group, protocol string) {
	if protocol != "classic" {
		log.Fatal("only the classic protocol is tried with franz-go")
	}
	ctx := interop.UntilEnd()
	var assigned []int32
	changed := func(gone, come map[string][]int32) {
		assigned = slices.DeleteFunc(assigned, func(p int32) bool { return slices.Contains(gone[topic], p) })
		assigned = append(assigned, come[topic]...)
		slices.Sort(assigned)
		interop.Assigned(assigned)
	}
	client := client(brokers, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.SessionTimeout(6*time.Second),
		kgo.HeartbeatInterval(300*time.Millisecond), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, come map[string][]int32) { changed(nil, come) }),
		kgo.OnPartitionsRevoked(func(_ context.Context, _ *kgo.Client, gone map[string][]int32) { changed(gone, nil) }),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, gone map[string][]int32) { changed(gone, nil) }))
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		fetches.EachRecord(func(r *kgo.Record) {
			interop.Say("record", r.Partition, r.Offset, string(r.Key), string(r.Value), string(r.Headers[0].Value))
		})
		if fetches.NumRecords() > 0 {
			if err := client.CommitUncommittedOffsets(context.Background()); err == nil {
				interop.Say("committed")
			} else {
				log.Print(err)
			}
		}
		client.AllowRebalance()
	}
	client.Close()
	os.Exit(0)
}

func main() {
	interop.Library{Admin: admin, Produce: produce, Consume: consume, Transact: transact, Copy: copyRecords}.Run()
}
