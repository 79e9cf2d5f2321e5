// SPDX-License-Identifier: Apache-2.0

// Package history defines the operations that clients record and that the checkers judge.
package history

import (
	"fmt"
	"strings"
	"time"
)

// Kind is the type of an operation.
type Kind string

const (
	Append       Kind = "append"        // one record of an idempotent producer
	Transaction  Kind = "transaction"   // records on several partitions
	Copy         Kind = "copy"          // a transaction that also commits the offsets of the records that it copies
	Poll         Kind = "poll"          // the next records of a read_committed consumer, on one partition
	EndOffset    Kind = "end-offset"    // ListOffsets for the latest offset
	Commit       Kind = "commit-offset" // OffsetCommit with a value that is used only once
	Fetch        Kind = "fetch-offset"  // OffsetFetch
	CreateTopic  Kind = "create-topic"
	GrowTopic    Kind = "grow-topic"
	DeleteTopic  Kind = "delete-topic"
	Fence        Kind = "fence"         // InitProducerId for a transactional id, after all other clients have stopped
	FinalRead    Kind = "final-read"    // a whole partition with read_committed, after all other clients have stopped
	RestoredRead Kind = "restored-read" // likewise, from a cluster that was restored from the complete archive
	Put          Kind = "put"           // a value or a tombstone for the compacted topic; the ID of its record is the key
	TableRead    Kind = "table-read"    // the whole compacted topic, after all other clients have stopped
	Note         Kind = "note"          // an action of the nemesis
)

// Outcome is the client's knowledge of an operation's effect.
type Outcome string

const (
	OK      Outcome = "ok"
	Failed  Outcome = "failed"  // certainly had no effect; a transaction was aborted
	Unknown Outcome = "unknown" // may take effect at any later time, or never

	// Rejections of topic operations. They had no effect, but tell the state of the topic.
	Exists   Outcome = "exists"
	Missing  Outcome = "missing"
	NotFewer Outcome = "not-fewer" // the topic has at least the requested number of partitions
)

// Healed is the Key of the Note that follows the last fault.
const Healed = "healed"

// NoOffset stands for an offset that is not known, or not committed.
const NoOffset = -1

// Record is a record as one client wrote or saw it.
type Record struct {
	Partition string // such as "plain-0"
	Offset    int64
	ID        string // unique in the history
	Source    string `json:",omitempty"` // the ID of the record that this one is a copy of
	Tombstone bool   `json:",omitempty"`
}

// Op is one operation. A history lists them in the order of their calls.
type Op struct {
	Process string // a client instance; a client that is replaced gets a new name
	Kind    Kind
	Key     string // the partition, group or topic; the text of a Note
	Call    time.Duration
	Return  time.Duration
	Outcome Outcome
	Value   int64         `json:",omitempty"` // an offset, or a number of partitions
	TopicID string        `json:",omitempty"`
	Records []Record      `json:",omitempty"`
	Ending  time.Duration `json:",omitempty"` // the time at which a transaction's commit was requested
	Error   string        `json:",omitempty"`
}

func (r Record) String() string {
	return fmt.Sprintf("%s@%d=%s", r.Partition, r.Offset, r.ID)
}

func (op *Op) String() string {
	if op.Kind == Note {
		return fmt.Sprintf("%8.3f          nemesis: %s", op.Call.Seconds(), op.Key)
	}
	words := []string{op.Process, string(op.Kind), op.Key}
	switch op.Kind {
	case EndOffset, Commit, Fetch, CreateTopic, GrowTopic, FinalRead:
		words = append(words, fmt.Sprint(op.Value))
	}
	if count := len(op.Records); count > 6 {
		words = append(words, fmt.Sprintf("[%v and %d more, up to %v]", op.Records[0], count-1, op.Records[count-1]))
	} else if count > 0 {
		words = append(words, fmt.Sprint(op.Records))
	}
	words = append(words, "->", string(op.Outcome), op.TopicID, op.Error)
	text := strings.Join(strings.Fields(strings.Join(words, " ")), " ")
	return fmt.Sprintf("%8.3f %8.3f %s", op.Call.Seconds(), op.Return.Seconds(), text)
}
