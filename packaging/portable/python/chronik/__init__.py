# SPDX-License-Identifier: Apache-2.0
"""A throw-away Kafka-protocol broker for tests."""

from .broker import Broker, BrokerError

__all__ = ["Broker", "BrokerError"]
