// SPDX-License-Identifier: Apache-2.0

package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
)

// Write stores a history as one JSON object a line.
func Write(path string, ops []*Op) error {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	for _, op := range ops {
		if err := encoder.Encode(op); err != nil {
			return err
		}
	}
	return os.WriteFile(path, text.Bytes(), 0o644)
}

// Read loads a file of Write.
func Read(path string) ([]*Op, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var ops []*Op
	for line := range bytes.Lines(text) {
		op := new(Op)
		if err := json.Unmarshal(line, op); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, len(ops)+1, err)
		}
		ops = append(ops, op)
	}
	return ops, nil
}
