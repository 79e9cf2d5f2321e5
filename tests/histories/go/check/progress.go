// SPDX-License-Identifier: Apache-2.0

package check

import (
	"maps"
	"slices"

	"chronik.dev/histories/history"
)

// Stalled lists the kinds of operation, and the partitions, without a success that began after the last fault. A history
// with none of them would pass every other checker.
func Stalled(ops []*op) []string {
	waiting := map[string]bool{}
	for _, kind := range []history.Kind{history.Append, history.Transaction, history.Copy, history.Poll, history.EndOffset,
		history.Commit, history.Fetch, history.CreateTopic, history.GrowTopic, history.DeleteTopic} {
		waiting[string(kind)] = true
	}
	healed := false
	for _, o := range ops {
		healed = healed || o.Kind == history.Note && o.Key == history.Healed
		succeeded := healed && o.Outcome == history.OK
		if succeeded {
			waiting[string(o.Kind)] = false
		}
		if o.Kind != history.Append && o.Kind != history.Transaction && o.Kind != history.Put {
			continue
		}
		for _, record := range o.Records {
			stalled, known := waiting[record.Partition]
			waiting[record.Partition] = (stalled || !known) && !succeeded
		}
	}
	maps.DeleteFunc(waiting, func(_ string, stalled bool) bool { return !stalled })
	return slices.Sorted(maps.Keys(waiting))
}

// checkFences finds a transactional id that is stuck while others make progress.
func checkFences(report *Report, ops []*op) {
	for _, o := range ops {
		if o.Kind == history.Fence && o.Outcome != history.OK {
			report.add("no-progress", []*op{o}, "the transactional id %s cannot be used again", o.Key)
		}
	}
}

func checkProgress(report *Report, l *logs) {
	if stalled := Stalled(l.ops); len(stalled) > 0 {
		var last []*op
		for _, o := range slices.Backward(l.ops) {
			if len(last) < 5 && o.Error != "" && (slices.Contains(stalled, string(o.Kind)) || slices.Contains(stalled, o.Key)) {
				last = append(last, o)
			}
		}
		report.add("no-progress", last, "no success after the last fault: %v", stalled)
	}
	checkFences(report, l.ops)
	unread := map[string]*op{}
	for _, o := range l.ops {
		if o.Kind == history.Put || o.Kind == history.TableRead {
			continue // checkTable judges these
		}
		for _, record := range o.Records {
			unread[record.Partition] = nil
		}
		if o.Kind == history.FinalRead {
			unread[o.Key] = o
		}
	}
	for _, partition := range slices.Sorted(maps.Keys(unread)) {
		if l.finals[partition] == nil {
			report.add("unreadable-partition", []*op{unread[partition]}, "%s was not read to its end", partition)
		}
	}
}
