// SPDX-License-Identifier: Apache-2.0

package check

import (
	"chronik.dev/histories/history"
	"github.com/anishathalye/porcupine"
)

// topic is the state of one topic name.
type topic struct {
	partitions int64  // 0 if the topic does not exist
	id         string // empty if its creator got no response
}

var topicModel = porcupine.Model{
	Init: func() any { return topic{} },
	Step: func(state, input, _ any) (bool, any) {
		before, o := state.(topic), input.(*op)
		outcome, after := before.apply(o)
		otherTopic := o.Kind == history.DeleteTopic && o.Outcome == history.OK && before.id != "" && before.id != o.TopicID
		return o.Outcome == history.Unknown || o.Outcome == outcome && !otherTopic, after
	},
}

// apply returns the outcome that an operation must have in this state, and the next state.
func (t topic) apply(o *op) (history.Outcome, topic) {
	switch {
	case o.Kind == history.CreateTopic && t.partitions == 0:
		return history.OK, topic{o.Value, o.TopicID}
	case o.Kind == history.CreateTopic:
		return history.Exists, t
	case t.partitions == 0:
		return history.Missing, t
	case o.Kind == history.DeleteTopic:
		return history.OK, topic{}
	case o.Value <= t.partitions:
		return history.NotFewer, t
	default:
		return history.OK, topic{o.Value, t.id}
	}
}

func topicOperations(ops []*op) operations {
	all := operations{}
	for _, o := range ops {
		onTopic := o.Kind == history.CreateTopic || o.Kind == history.GrowTopic || o.Kind == history.DeleteTopic
		if onTopic && o.Outcome != history.Failed {
			all.add(o, nil)
		}
	}
	return all
}
