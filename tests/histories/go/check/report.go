// SPDX-License-Identifier: Apache-2.0

// Package check judges a history. It needs no broker.
package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"chronik.dev/histories/history"
)

type op = history.Op

const (
	notesBefore = 4  // actions of the nemesis that an excerpt shows before its first operation
	notesMax    = 12 // and in all
)

// Anomaly describes the first case of one kind, and counts all of them.
type Anomaly struct {
	Kind    string
	Count   int
	Message string
	Excerpt []string // the operations involved, and the faults around them
}

// Report is the verdict on a history, which passes if there are no anomalies.
type Report struct {
	Operations map[history.Kind]map[history.Outcome]int
	Anomalies  []*Anomaly
	Compacted  int64 // records that the reads of the compacted topic did not get
	notes      []*op
}

// All runs every checker. Porcupine gets the timeout for each partition, group and topic.
func All(ops []*op, timeout time.Duration) *Report {
	report := &Report{Operations: map[history.Kind]map[history.Outcome]int{}, Anomalies: []*Anomaly{}}
	for _, o := range ops {
		if o.Kind == history.Note {
			report.notes = append(report.notes, o)
			continue
		}
		if report.Operations[o.Kind] == nil {
			report.Operations[o.Kind] = map[history.Outcome]int{}
		}
		report.Operations[o.Kind][o.Outcome]++
	}
	logs := indexLogs(ops)
	checkRecords(report, logs)
	checkOrder(report, logs)
	checkTransactions(report, logs)
	checkCopies(report, logs)
	checkPolls(report, logs)
	checkTable(report, ops)
	checkRestore(report, logs)
	checkLinearizable(report, "appends", appendModel, appendOperations(logs), timeout)
	checkLinearizable(report, "offsets", offsetModel, offsetOperations(ops), timeout)
	checkLinearizable(report, "topics", topicModel, topicOperations(ops), timeout)
	checkProgress(report, logs)
	return report
}

func (r *Report) add(kind string, involved []*op, format string, arguments ...any) {
	for _, known := range r.Anomalies {
		if known.Kind == kind {
			known.Count++
			return
		}
	}
	r.Anomalies = append(r.Anomalies, &Anomaly{kind, 1, fmt.Sprintf(format, arguments...), r.excerpt(involved)})
}

func (r *Report) excerpt(involved []*op) []string {
	byCall := func(a, b *op) int { return cmp.Compare(a.Call, b.Call) }
	shown := slices.DeleteFunc(slices.Clone(involved), func(o *op) bool { return o == nil })
	if len(shown) == 0 {
		return nil
	}
	next, _ := slices.BinarySearchFunc(r.notes, slices.MinFunc(shown, byCall), byCall)
	end := slices.MaxFunc(shown, func(a, b *op) int { return cmp.Compare(a.Return, b.Return) }).Return
	for i, note := range r.notes[max(0, next-notesBefore):] {
		if i < notesMax && note.Call <= end {
			shown = append(shown, note)
		}
	}
	slices.SortStableFunc(shown, byCall)
	var lines []string
	for _, o := range slices.Compact(shown) {
		lines = append(lines, o.String())
	}
	return lines
}
