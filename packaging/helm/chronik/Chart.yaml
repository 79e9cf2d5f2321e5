apiVersion: v2
name: chronik
description: A message broker that speaks the Apache Kafka protocol
type: application
version: 0.6.0
appVersion: "0.6.0"
keywords: [kafka, broker, raft]
