// SPDX-License-Identifier: Apache-2.0

// Goal: valid histories pass, and each anomaly is found under its name. Method: small histories, written by hand.
package check

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"chronik.dev/histories/history"
)

const (
	ok      = history.OK
	failed  = history.Failed
	unknown = history.Unknown
)

// records parses words such as "p@3=x" (partition p, offset 3, ID x), "p@-1=x" (no offset) and "c@0=y<x" (a copy of x).
func records(text string) (parsed []history.Record) {
	for word := range strings.FieldsSeq(text) {
		partition, rest, _ := strings.Cut(word, "@")
		number, rest, _ := strings.Cut(rest, "=")
		id, source, _ := strings.Cut(rest, "<")
		offset, _ := strconv.ParseInt(number, 10, 64)
		parsed = append(parsed, history.Record{Partition: partition, Offset: offset, ID: id, Source: source})
	}
	return parsed
}

func at(call, end time.Duration, kind history.Kind, key string, value int64, outcome history.Outcome) *op {
	return &op{Process: "client", Kind: kind, Key: key, Call: call, Return: end, Value: value, Outcome: outcome}
}

func withRecords(o *op, text string) *op {
	o.Records = records(text)
	o.Key = o.Records[0].Partition
	return o
}

func appended(call, end time.Duration, text string, outcome history.Outcome) *op {
	return withRecords(at(call, end, history.Append, "", 0, outcome), text)
}

func transaction(call, end time.Duration, text string, outcome history.Outcome) *op {
	o := withRecords(at(call, end, history.Transaction, "", 0, outcome), text)
	if outcome != failed {
		o.Ending = end - 1
	}
	return o
}

func polled(end time.Duration, text string) *op {
	return withRecords(at(end, end, history.Poll, "", 0, ok), text)
}

func final(partition, text string) *op {
	o := at(100, 101, history.FinalRead, partition, 0, ok)
	o.Process, o.Records = "final", records(text)
	for _, record := range o.Records {
		o.Value = record.Offset + 1
	}
	return o
}

func by(process string, o *op) *op {
	o.Process = process
	return o
}

func onTopic(call, end time.Duration, kind history.Kind, partitions int64, outcome history.Outcome, id string) *op {
	o := at(call, end, kind, "t", partitions, outcome)
	o.TopicID = id
	return o
}

// expect compares the kinds of all anomalies. These histories are too short to show progress.
func expect(t *testing.T, kinds string, ops ...*op) {
	t.Helper()
	var found []string
	for _, anomaly := range All(ops, time.Minute).Anomalies {
		if anomaly.Kind != "no-progress" {
			found = append(found, anomaly.Kind)
		}
	}
	if slices.Sort(found); !slices.Equal(found, strings.Fields(kinds)) {
		t.Errorf("found %v, expected [%s]", found, kinds)
	}
}

func TestAppends(t *testing.T) {
	x, y := appended(1, 2, "p@0=x", ok), appended(3, 4, "p@1=y", ok)
	expect(t, "", x, y, polled(5, "p@0=x"), polled(6, "p@1=y"), final("p", "p@0=x p@1=y"))
	expect(t, "lost-write nonlinearizable-appends", x, y, final("p", "p@0=x"))
	expect(t, "duplicate-write nonlinearizable-appends", x, y, final("p", "p@0=x p@1=y p@2=y"))
	expect(t, "nonlinearizable-appends phantom-record", x, final("p", "p@0=x p@1=z"))
	expect(t, "inconsistent-offset lost-write nonlinearizable-appends", x, appended(3, 4, "p@0=y", ok), final("p", "p@0=y"))
	expect(t, "unreadable-partition", x)
	expect(t, "unreadable-partition", at(9, 10, history.FinalRead, "p", 0, failed))
}

func TestTable(t *testing.T) {
	put := func(text string, tombstone bool, outcome history.Outcome) *op {
		o := withRecords(at(1, 2, history.Put, "", 0, outcome), text)
		o.Records[0].Tombstone = tombstone
		return o
	}
	read := func(text string) *op { return withRecords(at(3, 4, history.TableRead, "", 0, ok), text) }
	x, y := put("t@0=x", false, ok), put("t@1=y", false, ok)
	expect(t, "", x, y, put("t@2=x", true, ok), read("t@1=y"))
	expect(t, "", x, y, put("t@-1=x", true, unknown), read("t@1=y"))
	expect(t, "lost-write", x, y, read("t@1=y"))
	expect(t, "lost-write", x, put("t@1=x", false, ok), read("t@0=x"))
	expect(t, "resurrected-key", x, y, put("t@2=x", true, ok), read("t@0=x t@1=y"))
}

func TestRestore(t *testing.T) {
	restored := func(text string) *op { return withRecords(at(200, 201, history.RestoredRead, "", 0, ok), text) }
	x := appended(1, 2, "p@0=x", ok)
	expect(t, "", x, final("p", "p@0=x"), restored("p@0=x"))
	expect(t, "restore-differs", x, final("p", "p@0=x"), restored("p@1=x"))
}

func TestAppendWithoutResponse(t *testing.T) {
	x, y := by("other", appended(1, 2, "p@-1=x", unknown)), appended(3, 4, "p@0=y", ok)
	expect(t, "", x, y, final("p", "p@0=y"))
	expect(t, "", x, y, at(5, 6, history.EndOffset, "p", 1, ok), final("p", "p@0=y p@1=x"))
	expect(t, "lost-write", x, y, polled(5, "p@0=y p@1=x"), final("p", "p@0=y"))
}

func TestOrder(t *testing.T) {
	log := final("p", "p@0=y p@1=x")
	expect(t, "", appended(1, 5, "p@1=x", ok), by("other", appended(2, 4, "p@0=y", ok)), log)
	expect(t, "reordered-write", appended(1, 5, "p@1=x", ok), appended(2, 4, "p@0=y", ok), log)
	expect(t, "nonlinearizable-appends", appended(1, 2, "p@1=x", ok), by("other", appended(3, 4, "p@0=y", ok)), log)
}

func TestEndOffset(t *testing.T) {
	x, log := appended(1, 5, "p@0=x", ok), final("p", "p@0=x")
	expect(t, "", x, at(2, 3, history.EndOffset, "p", 0, ok), at(3, 4, history.EndOffset, "p", 1, ok), log)
	expect(t, "", x, at(6, 7, history.EndOffset, "p", 0, failed), log)
	expect(t, "nonlinearizable-appends", x, at(6, 7, history.EndOffset, "p", 0, ok), log)
	expect(t, "nonlinearizable-appends", x, polled(2, "p@0=x"), at(3, 4, history.EndOffset, "p", 0, ok), log)
}

func TestPolls(t *testing.T) {
	x, y, log := appended(1, 2, "p@0=x", ok), appended(3, 4, "p@1=y", ok), final("p", "p@0=x p@1=y")
	expect(t, "", x, y, polled(5, "p@0=x p@1=y"), by("other", polled(6, "p@0=x")), log)
	expect(t, "offset-went-back", x, y, polled(5, "p@0=x p@1=y"), polled(6, "p@1=y"), log)
	expect(t, "skipped-record", x, y, polled(5, "p@1=y"), log)
}

func TestTransactions(t *testing.T) {
	const both = "p@0=x q@0=y"
	p, q, noP, noQ := final("p", "p@0=x"), final("q", "q@0=y"), final("p", ""), final("q", "")
	expect(t, "", transaction(1, 5, both, ok), polled(4, "p@0=x"), p, q)
	expect(t, "", transaction(1, 5, both, failed), noP, noQ)
	expect(t, "", transaction(1, 5, both, unknown), p, q)
	expect(t, "", transaction(1, 5, both, unknown), noP, noQ)
	expect(t, "lost-write", transaction(1, 5, both, ok), noP, noQ)
	expect(t, "torn-transaction", transaction(1, 5, both, unknown), p, noQ)
	expect(t, "lost-write torn-transaction", transaction(1, 5, both, ok), p, noQ)
	expect(t, "aborted-read", transaction(1, 5, both, failed), polled(6, "p@0=x"), noP, noQ)
	expect(t, "uncommitted-read", transaction(1, 5, both, ok), polled(3, "p@0=x"), p, q)
}

func TestCopies(t *testing.T) {
	copied := func(kinds, text string) {
		t.Helper()
		expect(t, kinds, appended(1, 2, "p@0=x", ok), appended(3, 4, "p@1=y", ok), transaction(5, 7, text, ok),
			final("p", "p@0=x p@1=y"), final("c", text))
	}
	copied("", "c@0=a<x")
	copied("", "c@0=a<x c@2=b<y")
	copied("not-exactly-once", "c@0=a<x c@2=b<x")
	copied("not-exactly-once", "c@0=a<x c@1=b<y c@2=c<y")
	copied("not-exactly-once", "c@0=b<y")
}

func TestCommittedOffsets(t *testing.T) {
	fetched := func(call time.Duration, value int64) *op { return at(call, call+1, history.Fetch, "g", value, ok) }
	first, second, lost := at(2, 3, history.Commit, "g", 7, ok), at(4, 5, history.Commit, "g", 8, ok),
		at(4, 5, history.Commit, "g", 8, unknown)
	expect(t, "", fetched(0, history.NoOffset), first, second, fetched(4, 7), fetched(6, 8))
	expect(t, "", first, lost, fetched(6, 7))
	expect(t, "", first, lost, fetched(6, 7), fetched(8, 8))
	expect(t, "nonlinearizable-offsets", first, second, fetched(6, 7))
	expect(t, "nonlinearizable-offsets", first, lost, fetched(6, 8), fetched(8, 7))
	expect(t, "nonlinearizable-offsets", first, at(4, 5, history.Commit, "g", 8, failed), fetched(6, 8))
}

func TestTopics(t *testing.T) {
	const create, grow, remove = history.CreateTopic, history.GrowTopic, history.DeleteTopic
	created := onTopic(1, 3, create, 1, ok, "a")
	expect(t, "", created, onTopic(2, 4, create, 1, history.Exists, ""), onTopic(5, 6, grow, 3, ok, ""),
		onTopic(7, 8, grow, 2, history.NotFewer, ""), onTopic(9, 10, remove, 0, ok, "a"), onTopic(11, 12, grow, 2, history.Missing, ""))
	expect(t, "", onTopic(1, 2, create, 1, unknown, ""), onTopic(3, 4, remove, 0, history.Missing, ""), onTopic(5, 6, remove, 0, ok, "b"))
	expect(t, "nonlinearizable-topics", created, onTopic(2, 4, create, 1, ok, "b"))
	expect(t, "nonlinearizable-topics", created, onTopic(4, 5, remove, 0, history.Missing, ""))
	expect(t, "nonlinearizable-topics", created, onTopic(4, 5, remove, 0, ok, "b"))
	expect(t, "nonlinearizable-topics", created, onTopic(4, 5, remove, 0, ok, "a"), onTopic(6, 7, create, 1, history.Exists, ""))
	expect(t, "nonlinearizable-topics", created, onTopic(4, 6, grow, 2, ok, ""), onTopic(4, 6, grow, 3, history.NotFewer, ""))
}

func TestTimeoutIsNoPass(t *testing.T) {
	var ops []*op
	for i := range int64(40) {
		ops = append(ops, at(1, 2, history.Commit, "g", i, ok))
	}
	report := All(append(ops, at(3, 4, history.Fetch, "g", 99, ok)), 50*time.Millisecond)
	if kind := report.Anomalies[0].Kind; kind != "undecided-offsets" {
		t.Errorf("found %s", kind)
	}
}

func TestProgressCountsOnlyAfterTheLastFault(t *testing.T) {
	stalled := Stalled([]*op{appended(1, 2, "p@0=x", ok), at(3, 4, history.Fetch, "g", 0, ok), at(5, 5, history.Note, history.Healed, 0, ok),
		appended(6, 7, "q@0=y", ok), appended(8, 9, "q@-1=z", unknown), at(8, 9, history.Commit, "g", 1, unknown)})
	for name, expected := range map[string]bool{"p": true, "q": false, "append": false, "fetch-offset": true, "commit-offset": true} {
		if slices.Contains(stalled, name) != expected {
			t.Errorf("%s: stalled are %v", name, stalled)
		}
	}
	if report := All(nil, time.Minute); len(report.Anomalies) == 0 {
		t.Error("an empty history passes")
	}
}

func TestATransactionalIDThatCannotBeFencedIsReported(t *testing.T) {
	for outcome, expected := range map[history.Outcome]int{ok: 0, unknown: 1} {
		report := &Report{}
		checkFences(report, []*op{at(1, 2, history.Fence, "writer-a", 0, outcome)})
		if len(report.Anomalies) != expected {
			t.Errorf("%s: the anomalies are %v", outcome, report.Anomalies)
		}
	}
}

func TestExcerptIsShortAndShowsTheFault(t *testing.T) {
	var ops []*op
	for i := range time.Duration(100) {
		ops = append(ops, at(10*i, 10*i+1, history.Commit, "g", int64(i), ok))
	}
	ops = append(ops, at(995, 995, history.Note, "pause 2", 0, ok), at(1000, 1001, history.Fetch, "g", 5, ok))
	excerpt := All(ops, time.Minute).Anomalies[0].Excerpt
	text := strings.Join(excerpt, "\n")
	if len(excerpt) > 10 || !strings.Contains(text, "commit-offset g 99") || !strings.Contains(text, "pause 2") ||
		!strings.Contains(text, "fetch-offset g 5") {
		t.Error(text)
	}
}
