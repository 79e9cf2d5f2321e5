// SPDX-License-Identifier: Apache-2.0
// TLS and SASL for sarama; the variables are in ../../README.md.
package main

import (
	"chronik.dev/interop"
	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

// A scramClient computes SCRAM's messages, which sarama leaves to the application.
type scramClient struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (s *scramClient) Begin(user, password, authorizationID string) error {
	client, err := s.hash.NewClient(user, password, authorizationID)
	if err == nil {
		s.ClientConversation = client.NewConversation()
	}
	return err
}

type fixedToken string

func (t fixedToken) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: string(t)}, nil
}

func secure(config *sarama.Config) {
	config.Net.TLS.Config = interop.TLS()
	config.Net.TLS.Enable = config.Net.TLS.Config != nil
	mechanism, user, secret := interop.Credentials()
	if mechanism == "" {
		return
	}
	hashes := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}
	sasl := &config.Net.SASL
	sasl.Enable, sasl.Mechanism, sasl.User, sasl.Password = true, sarama.SASLMechanism(mechanism), user, secret
	sasl.TokenProvider = fixedToken(secret)
	sasl.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{hash: hashes[mechanism]} }
}
