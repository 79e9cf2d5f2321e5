// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	topicTimeoutMs    = 2000             // in the request
	topicResponseWait = 12 * time.Second // longer than the broker's own waits, so that its last word is recorded
	// Every operation without a known outcome doubles Porcupine's search, so a name is retired when it has so many.
	openOperationsMax = 10
)

// topicNames hands out the name that topic operations compete for.
type topicNames struct {
	mutex sync.Mutex
	open  []int // by number of the name: the operations that are in progress or have an unknown outcome
}

func (n *topicNames) take() int {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if len(n.open) == 0 || n.open[len(n.open)-1] >= openOperationsMax {
		n.open = append(n.open, 0)
	}
	n.open[len(n.open)-1]++
	return len(n.open) - 1
}

func (n *topicNames) decided(number int) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.open[number]--
}

func topicName(number int) string {
	return fmt.Sprint("topic", number)
}

// changeTopics creates, grows and deletes a topic through random nodes, often through two at once.
func (w *Workload) changeTopics(random *rand.Rand) {
	for w.pause(random, 250*time.Millisecond) {
		kind := pick(random, []history.Kind{history.CreateTopic, history.GrowTopic, history.DeleteTopic})
		for range 1 + random.IntN(2) {
			node := random.IntN(len(w.Brokers))
			partitions := map[history.Kind]int64{history.CreateTopic: 1, history.GrowTopic: 2 + random.Int64N(2)}[kind]
			if w.old[node].Load() {
				continue
			}
			number := w.names.take()
			w.clients.Go(func() {
				if w.changeTopic(node, history.Op{Kind: kind, Key: topicName(number), Value: partitions}) != history.Unknown {
					w.names.decided(number)
				}
			})
		}
	}
}

func (w *Workload) changeTopic(node int, call history.Op) history.Outcome {
	c := &connection{address: w.Brokers[node], tls: w.tls}
	defer c.close()
	call.Process = viaNode(node)
	op := w.Recorder.Begin(call)
	var id [16]byte
	var err error
	switch call.Kind {
	case history.CreateTopic:
		id, err = c.createTopic(call.Key, int32(call.Value), nil)
	case history.GrowTopic:
		err = c.growTopic(call.Key, int32(call.Value))
	default:
		id, err = c.deleteTopic(call.Key)
	}
	outcome := outcomeOfWrite(err)
	switch {
	case err == nil && call.Kind != history.GrowTopic:
		w.Recorder.Update(func(time.Duration) { op.TopicID = hex.EncodeToString(id[:6]) })
	case errors.Is(err, kerr.TopicAlreadyExists):
		outcome, err = history.Exists, nil
	case errors.Is(err, kerr.UnknownTopicOrPartition) && call.Kind != history.CreateTopic:
		outcome, err = history.Missing, nil
	case errors.Is(err, kerr.InvalidPartitions) && call.Kind == history.GrowTopic:
		outcome, err = history.NotFewer, nil
	}
	w.Recorder.End(op, outcome, err)
	return outcome
}

// createTopics creates the topics of the producers.
func (w *Workload) createTopics() error {
	c := &connection{address: w.Brokers[0], tls: w.tls}
	defer c.close()
	configs := map[string][]kmsg.CreateTopicsRequestTopicConfig{"ballast": {{Name: "retention.bytes", Value: new("0")}}}
	if w.Tiered {
		configs["tiered"] = []kmsg.CreateTopicsRequestTopicConfig{{Name: "remote.storage.enable", Value: new("true")},
			{Name: "local.retention.bytes", Value: new("20000")}}
		configs[table.topic] = []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: new("compact")},
			{Name: "max.compaction.lag.ms", Value: new("1000")}, {Name: "delete.retention.ms", Value: new("2000")}}
	}
	counts := map[string]int{"plain": len(copies), "tiered": 1, "atomic": len(transacted), "copies": len(copies),
		"ballast": ballastPartitions, table.topic: 1}
	for name, partitions := range counts {
		err := w.retry(func() error {
			if _, err := c.createTopic(name, int32(partitions), configs[name]); !errors.Is(err, kerr.TopicAlreadyExists) {
				return err
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("creating topic %s: %w", name, err)
		}
	}
	return nil
}

func (c *connection) createTopic(name string, partitions int32, configs []kmsg.CreateTopicsRequestTopicConfig) ([16]byte, error) {
	request := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: topicTimeoutMs,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: partitions, ReplicationFactor: 3, Configs: configs}}}
	response, err := c.request(request, topicResponseWait)
	if err != nil {
		return [16]byte{}, err
	}
	result := response.(*kmsg.CreateTopicsResponse).Topics[0]
	return result.TopicID, kerr.ErrorForCode(result.ErrorCode)
}

func (c *connection) growTopic(name string, partitions int32) error {
	request := &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: topicTimeoutMs,
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: partitions}}}
	response, err := c.request(request, topicResponseWait)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode)
}

func (c *connection) deleteTopic(name string) ([16]byte, error) {
	request := &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: topicTimeoutMs,
		Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}}
	response, err := c.request(request, topicResponseWait)
	if err != nil {
		return [16]byte{}, err
	}
	result := response.(*kmsg.DeleteTopicsResponse).Topics[0]
	return result.TopicID, kerr.ErrorForCode(result.ErrorCode)
}
