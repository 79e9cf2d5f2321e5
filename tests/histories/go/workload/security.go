// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// target.py creates this user.
const user, password = "clients", "secret"

// Trust turns on TLS and SASL, with the authority in a file.
func (o *Options) Trust(path string) error {
	pem, err := os.ReadFile(path)
	o.tls = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "localhost"}
	if err == nil && !o.tls.RootCAs.AppendCertsFromPEM(pem) {
		return fmt.Errorf("%s has no certificate", path)
	}
	return err
}

func (o *Options) securityOptions() []kgo.Opt {
	if o.tls == nil {
		return nil
	}
	return []kgo.Opt{kgo.DialTLSConfig(o.tls), kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism())}
}

// logIn secures a new connection, with PLAIN.
func (c *connection) logIn(timeout time.Duration) error {
	if c.tls == nil {
		return nil
	}
	c.socket = tls.Client(c.socket, c.tls)
	if _, err := c.exchange(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"}, timeout); err != nil {
		return err
	}
	request := &kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte("\x00" + user + "\x00" + password)}
	response, err := c.exchange(request, timeout)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.(*kmsg.SASLAuthenticateResponse).ErrorCode)
}
