// SPDX-License-Identifier: Apache-2.0
// segmentio/kafka-go, which is not idempotent; the commands are in ../../README.md.
package main

import (
	"context"
	"errors"
	"log"
	"time"

	"chronik.dev/interop"
	"github.com/segmentio/kafka-go"
)

func admin(brokers []string, topic string) {
	ctx := context.Background()
	client := &kafka.Client{Addr: kafka.TCP(brokers...)}
	created, err := client.CreateTopics(ctx, &kafka.CreateTopicsRequest{
		Topics: []kafka.TopicConfig{{Topic: topic, NumPartitions: 3, ReplicationFactor: 1}}})
	interop.Check(err)
	interop.Check(created.Errors[topic])
	metadata, err := client.Metadata(ctx, &kafka.MetadataRequest{Topics: []string{topic}})
	interop.Check(err)
	interop.Say("partitions", len(metadata.Topics[0].Partitions))
	deleted, err := client.DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: []string{topic}})
	interop.Check(err)
	interop.Check(deleted.Errors[topic])
	// A transport answers Metadata from its cache, which a deletion does not refresh.
	client.Transport = &kafka.Transport{}
	metadata, err = client.Metadata(ctx, &kafka.MetadataRequest{})
	interop.Check(err)
	for _, t := range metadata.Topics {
		if t.Name == topic {
			log.Fatal("it is still there")
		}
	}
	interop.Say("deleted")
}

func produce(brokers []string, topic, codec string) {
	codecs := map[string]kafka.Compression{"gzip": kafka.Gzip, "snappy": kafka.Snappy, "lz4": kafka.Lz4, "zstd": kafka.Zstd}
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...), Topic: topic, RequiredAcks: kafka.RequireAll, MaxAttempts: 1000,
		BatchTimeout: 5 * time.Millisecond, Balancer: &kafka.Hash{}, Compression: codecs[codec], Async: true,
		WriteBackoffMin: 20 * time.Millisecond, WriteBackoffMax: 200 * time.Millisecond,
		Completion: func(messages []kafka.Message, err error) {
			for _, m := range messages {
				if err != nil {
					interop.Say("failed", string(m.Value), err)
				} else {
					interop.Say("acked", string(m.Value), m.Partition, m.Offset)
				}
			}
		}}
	interop.Lines(func(key, value string) {
		interop.Check(writer.WriteMessages(context.Background(), kafka.Message{Key: []byte(key), Value: []byte(value),
			Headers: []kafka.Header{{Key: "h", Value: []byte(value)}}}))
	})
	interop.Check(writer.Close())
}

// A member says "assigned" with what its generation gave it: kafka.Reader tells nobody, so this uses what is below it.
func consume(brokers []string, topic, group, protocol string) {
	if protocol != "classic" {
		log.Fatal("kafka-go knows the classic protocol only")
	}
	ctx := interop.UntilEnd()
	members, err := kafka.NewConsumerGroup(kafka.ConsumerGroupConfig{ID: group, Brokers: brokers, Topics: []string{topic},
		StartOffset: kafka.FirstOffset, SessionTimeout: 6 * time.Second, HeartbeatInterval: 300 * time.Millisecond,
		JoinGroupBackoff: 200 * time.Millisecond})
	interop.Check(err)
	for {
		generation, err := members.Next(ctx)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			log.Print(err)
			continue
		}
		var assigned []int32
		for _, partition := range generation.Assignments[topic] {
			assigned = append(assigned, int32(partition.ID))
			generation.Start(func(ctx context.Context) { read(ctx, brokers, topic, generation, partition) })
		}
		interop.Assigned(assigned)
	}
	interop.Check(members.Close())
}

func read(ctx context.Context, brokers []string, topic string, generation *kafka.Generation, partition kafka.PartitionAssignment) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, Topic: topic, Partition: partition.ID,
		MaxWait: 200 * time.Millisecond})
	defer reader.Close()
	interop.Check(reader.SetOffset(partition.Offset))
	for {
		m, err := reader.ReadMessage(ctx)
		if errors.Is(err, kafka.ErrGenerationEnded) || ctx.Err() != nil {
			return
		}
		if err != nil {
			log.Print(err)
			continue
		}
		interop.Say("record", m.Partition, m.Offset, string(m.Key), string(m.Value), string(m.Headers[0].Value))
		err = generation.CommitOffsets(map[string]map[int]int64{topic: {partition.ID: m.Offset + 1}})
		if err == nil {
			interop.Say("committed", m.Partition, m.Offset)
		} else {
			log.Print(err)
		}
	}
}

func main() {
	interop.Library{Admin: admin, Produce: produce, Consume: consume}.Run()
}
