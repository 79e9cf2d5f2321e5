// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var errNotSent = errors.New("not sent")

// connection sends each request once, to one node. A client library would retry, which turns one operation into several,
// and would avoid a deposed leader, which is the node most likely to give a wrong response.
type connection struct {
	address string
	tls     *tls.Config // nil: plain and anonymous
	socket  net.Conn
}

func (c *connection) request(request kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	if c.socket == nil {
		socket, err := net.DialTimeout("tcp", c.address, timeout)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errNotSent, err)
		}
		c.socket = socket
		if err := c.logIn(timeout); err != nil {
			c.close()
			return nil, fmt.Errorf("%w: %w", errNotSent, err)
		}
	}
	response, err := c.exchange(request, timeout)
	if err != nil {
		c.close()
	}
	return response, err
}

func (c *connection) exchange(request kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	headerBytes := 4 // the correlation id
	if request.IsFlexible() {
		headerBytes++ // no tagged fields
	}
	if err := c.socket.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	if _, err := c.socket.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 1)); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(c.socket, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(c.socket, frame); err != nil {
		return nil, err
	}
	response := request.ResponseKind()
	return response, response.ReadFrom(frame[headerBytes:])
}

func (c *connection) close() {
	if c.socket != nil {
		c.socket.Close()
		c.socket = nil
	}
}

// outcomeOfWrite trusts no error code to mean that nothing was written.
func outcomeOfWrite(err error) history.Outcome {
	switch {
	case err == nil:
		return history.OK
	case errors.Is(err, errNotSent):
		return history.Failed
	default:
		return history.Unknown
	}
}

func outcomeOfRead(err error) history.Outcome {
	if err != nil {
		return history.Failed
	}
	return history.OK
}
