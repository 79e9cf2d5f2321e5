// SPDX-License-Identifier: Apache-2.0

package history

import (
	"sync"
	"time"
)

// Recorder collects the operations of all clients, with the times of one monotonic clock.
type Recorder struct {
	mutex sync.Mutex
	start time.Time
	ops   []*Op
}

func NewRecorder() *Recorder {
	return &Recorder{start: time.Now()}
}

// Begin records a call. The outcome is Unknown until End.
func (r *Recorder) Begin(op Op) *Op {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	op.Call, op.Outcome = time.Since(r.start), Unknown
	op.Return = op.Call
	r.ops = append(r.ops, &op)
	return &op
}

// Update lets change modify an operation that has begun, and gives it the present time.
func (r *Recorder) Update(change func(now time.Duration)) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	change(time.Since(r.start))
}

// End records the outcome of an operation; err may be nil.
func (r *Recorder) End(op *Op, outcome Outcome, err error) {
	r.Update(func(now time.Duration) {
		op.Return, op.Outcome = now, outcome
		if err != nil {
			op.Error = err.Error()
		}
	})
}

// Inspect calls look with the operations so far, which do not change meanwhile.
func (r *Recorder) Inspect(look func([]*Op)) {
	r.Update(func(time.Duration) { look(r.ops) })
}
