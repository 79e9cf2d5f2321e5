// SPDX-License-Identifier: Apache-2.0
// sarama; the commands are in ../../README.md.
package main

import (
	"log"
	"sync"
	"time"

	"chronik.dev/interop"
	"github.com/IBM/sarama"
)

func config() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	secure(config)
	return config
}

func admin(brokers []string, topic string) {
	admin, err := sarama.NewClusterAdmin(brokers, config())
	interop.Check(err)
	defer admin.Close()
	interop.Check(admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: -1}, false))
	described, err := admin.DescribeTopics([]string{topic})
	interop.Check(err)
	interop.Say("partitions", len(described[0].Partitions))
	interop.Check(admin.DeleteTopic(topic))
	topics, err := admin.ListTopics()
	interop.Check(err)
	if _, there := topics[topic]; !there {
		interop.Say("deleted")
	}
}

func produce(brokers []string, topic, codec string) {
	config := config()
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Idempotent = true
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max = 1000
	config.Producer.Retry.Backoff = 50 * time.Millisecond
	config.Net.MaxOpenRequests = 1
	interop.Check(config.Producer.Compression.UnmarshalText([]byte(codec)))
	producer, err := sarama.NewAsyncProducer(brokers, config)
	interop.Check(err)
	var told sync.WaitGroup
	var sent sync.WaitGroup
	told.Add(2)
	go func() {
		defer told.Done()
		for message := range producer.Successes() {
			interop.Say("acked", message.Metadata, message.Partition, message.Offset)
			sent.Done()
		}
	}()
	go func() {
		defer told.Done()
		for failed := range producer.Errors() {
			interop.Say("failed", failed.Msg.Metadata, failed.Err)
			sent.Done()
		}
	}()
	interop.Lines(func(key, value string) {
		sent.Add(1)
		producer.Input() <- &sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(value),
			Headers: []sarama.RecordHeader{{Key: []byte("h"), Value: []byte(value)}}, Metadata: value}
	})
	sent.Wait() // closing refuses what has not been tried yet
	producer.AsyncClose()
	told.Wait()
}

type member struct {
	topic, group string
	admin        sarama.ClusterAdmin
}

func (m member) Setup(session sarama.ConsumerGroupSession) error {
	interop.Assigned(session.Claims()[m.topic])
	return nil
}

func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

// What sarama could not commit it only logs, so the group is asked for its offset before this says "committed".
func (m member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case r, open := <-claim.Messages():
			if !open {
				return nil
			}
			interop.Say("record", r.Partition, r.Offset, string(r.Key), string(r.Value), string(r.Headers[0].Value))
			session.MarkMessage(r, "")
			if len(claim.Messages()) == 0 {
				session.Commit()
				m.sayCommitted(r)
			}
		case <-session.Context().Done():
			return nil
		}
	}
}

func (m member) sayCommitted(last *sarama.ConsumerMessage) {
	offsets, err := m.admin.ListConsumerGroupOffsets(m.group, map[string][]int32{m.topic: {last.Partition}})
	if err != nil {
		log.Print(err)
	} else if block := offsets.GetBlock(m.topic, last.Partition); block != nil && block.Offset > last.Offset {
		interop.Say("committed", last.Partition, last.Offset)
	}
}

func consume(brokers []string, topic, group, protocol string) {
	if protocol != "classic" {
		log.Fatal("sarama knows the classic protocol only")
	}
	ctx := interop.UntilEnd()
	config := config()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	config.Consumer.Group.Session.Timeout = 6 * time.Second
	config.Consumer.Group.Heartbeat.Interval = 300 * time.Millisecond
	config.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{sarama.NewBalanceStrategyRange()}
	consumer, err := sarama.NewConsumerGroup(brokers, group, config)
	interop.Check(err)
	admin, err := sarama.NewClusterAdmin(brokers, config)
	interop.Check(err)
	defer admin.Close()
	for ctx.Err() == nil {
		if err := consumer.Consume(ctx, []string{topic}, member{topic, group, admin}); err != nil {
			log.Print(err)
		}
	}
	interop.Check(consumer.Close())
}

func main() {
	interop.Library{Admin: admin, Produce: produce, Consume: consume}.Run()
}
