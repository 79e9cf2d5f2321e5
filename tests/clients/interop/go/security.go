// SPDX-License-Identifier: Apache-2.0
package interop

import (
	"crypto/tls"
	"crypto/x509"
	"log"
	"os"
)

// Credentials returns the SASL settings of the environment (../README.md); without SASL the mechanism is empty.
func Credentials() (mechanism, user, secret string) {
	return os.Getenv("INTEROP_MECHANISM"), os.Getenv("INTEROP_USER"), os.Getenv("INTEROP_SECRET")
}

// TLS returns the TLS settings of the environment, or nil for plaintext.
func TLS() *tls.Config {
	file := os.Getenv("INTEROP_CA")
	if file == "" {
		return nil
	}
	authority, err := os.ReadFile(file)
	Check(err)
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	if !config.RootCAs.AppendCertsFromPEM(authority) {
		log.Fatalln("no certificate in", file)
	}
	if cert := os.Getenv("INTEROP_CERT"); cert != "" {
		pair, err := tls.LoadX509KeyPair(cert, os.Getenv("INTEROP_KEY"))
		Check(err)
		config.Certificates = []tls.Certificate{pair}
	}
	return config
}
