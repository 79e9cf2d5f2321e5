// SPDX-License-Identifier: Apache-2.0
// TLS and SASL for franz-go; the variables are in ../../README.md.
package main

import (
	"chronik.dev/interop"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func secured(options []kgo.Opt) []kgo.Opt {
	if config := interop.TLS(); config != nil {
		options = append(options, kgo.DialTLSConfig(config))
	}
	switch mechanism, user, secret := interop.Credentials(); mechanism {
	case "PLAIN":
		return append(options, kgo.SASL(plain.Auth{User: user, Pass: secret}.AsMechanism()))
	case "SCRAM-SHA-256":
		return append(options, kgo.SASL(scram.Auth{User: user, Pass: secret}.AsSha256Mechanism()))
	case "SCRAM-SHA-512":
		return append(options, kgo.SASL(scram.Auth{User: user, Pass: secret}.AsSha512Mechanism()))
	case "OAUTHBEARER":
		return append(options, kgo.SASL(oauth.Auth{Token: secret}.AsMechanism()))
	}
	return options
}
