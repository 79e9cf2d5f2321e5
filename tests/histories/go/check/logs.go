// SPDX-License-Identifier: Apache-2.0

package check

import "chronik.dev/histories/history"

// sighting is a record in one operation.
type sighting struct {
	history.Record
	op *op
}

// logs indexes the records of a history.
type logs struct {
	ops    []*op
	writes []*op
	writer map[string]sighting // by ID
	reads  []sighting          // of polls and final reads
	finals map[string]*op      // by partition; absent if the final read failed
	kept   map[string]sighting // by ID: its first place in a final read
}

func indexLogs(ops []*op) *logs {
	l := &logs{ops: ops, writer: map[string]sighting{}, finals: map[string]*op{}, kept: map[string]sighting{}}
	for _, o := range ops {
		switch o.Kind {
		case history.Append, history.Transaction, history.Copy:
			l.writes = append(l.writes, o)
			for _, record := range o.Records {
				l.writer[record.ID] = sighting{record, o}
			}
		case history.Poll, history.FinalRead:
			l.addRead(o)
		}
	}
	return l
}

func (l *logs) addRead(o *op) {
	final := o.Kind == history.FinalRead && o.Outcome == history.OK
	if final {
		l.finals[o.Key] = o
	}
	for _, record := range o.Records {
		l.reads = append(l.reads, sighting{record, o})
		if _, known := l.kept[record.ID]; final && !known {
			l.kept[record.ID] = sighting{record, o}
		}
	}
}

func (l *logs) isKept(record history.Record) bool {
	_, kept := l.kept[record.ID]
	return kept
}

// gone tells whether the final read of a record's partition succeeded and lacks the record.
func (l *logs) gone(record history.Record) bool {
	return !l.isKept(record) && l.finals[record.Partition] != nil
}
