// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"fmt"
	"math/rand/v2"
	"time"

	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A short timeout keeps a recent request waiting at a paused node, which it may serve before it learns of its successor.
const probeTimeout = 700 * time.Millisecond

// The offsets of these groups are committed without members, each for the partition plain-0. A fetch waits for the
// commits of its group, so there are enough groups for some to have none waiting at a deposed coordinator.
var groups = []string{"group-a", "group-b", "group-c", "group-d", "group-e", "group-f", "group-g", "group-h"}

// probe performs one operation on one node, whether or not that node leads.
type probe func(c *connection, process string, random *rand.Rand)

func (w *Workload) repeat(operation probe, node int, random *rand.Rand) {
	c := &connection{address: w.Brokers[node], tls: w.tls}
	defer c.close()
	for w.pause(random, 80*time.Millisecond) {
		if !w.old[node].Load() {
			operation(c, viaNode(node), random)
		}
	}
}

func viaNode(index int) string {
	return fmt.Sprintf("via-node-%d", index+1)
}

func (w *Workload) readEndOffset(c *connection, process string, random *rand.Rand) {
	of := pick(random, appended)
	op := w.Recorder.Begin(history.Op{Process: process, Kind: history.EndOffset, Key: of.String()})
	offset, err := c.endOffset(of)
	w.endRead(op, offset, err)
}

func (w *Workload) commitOffset(c *connection, process string, random *rand.Rand) {
	group, offset := pick(random, groups), w.serial.Add(1)
	op := w.Recorder.Begin(history.Op{Process: process, Kind: history.Commit, Key: group, Value: offset})
	err := c.commitOffset(group, offset)
	w.Recorder.End(op, outcomeOfWrite(err), err)
}

func (w *Workload) fetchOffset(c *connection, process string, random *rand.Rand) {
	group := pick(random, groups)
	op := w.Recorder.Begin(history.Op{Process: process, Kind: history.Fetch, Key: group})
	offset, err := c.fetchOffset(group)
	w.endRead(op, offset, err)
}

func (w *Workload) endRead(op *history.Op, value int64, err error) {
	w.Recorder.Update(func(time.Duration) { op.Value = value })
	w.Recorder.End(op, outcomeOfRead(err), err)
}

func (c *connection) endOffset(of partition) (int64, error) {
	const latest = -1
	request := &kmsg.ListOffsetsRequest{Version: 6, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: of.topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: of.number, CurrentLeaderEpoch: -1, Timestamp: latest}}}}}
	response, err := c.request(request, probeTimeout)
	if err != nil {
		return 0, err
	}
	result := response.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
	return result.Offset, kerr.ErrorForCode(result.ErrorCode)
}

func (c *connection) commitOffset(group string, offset int64) error {
	request := &kmsg.OffsetCommitRequest{Version: 8, Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: "plain", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}}}}}
	response, err := c.request(request, probeTimeout)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
}

func (c *connection) fetchOffset(group string) (int64, error) {
	request := &kmsg.OffsetFetchRequest{Version: 7, Group: group,
		Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "plain", Partitions: []int32{0}}}}
	response, err := c.request(request, probeTimeout)
	if err != nil {
		return 0, err
	}
	fetched := response.(*kmsg.OffsetFetchResponse)
	if err := kerr.ErrorForCode(fetched.ErrorCode); err != nil {
		return 0, err
	}
	result := fetched.Topics[0].Partitions[0]
	return result.Offset, kerr.ErrorForCode(result.ErrorCode)
}
