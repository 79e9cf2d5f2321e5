# SPDX-License-Identifier: Apache-2.0
"""The fixture that pytest finds once this package is installed."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from .broker import Broker


@pytest.fixture  # type: ignore[misc, untyped-decorator, unused-ignore]
def chronik_broker() -> Iterator[Broker]:
    """An empty Kafka-protocol broker for one test. Clients connect to its `bootstrap_servers`."""
    with Broker() as broker:
        yield broker
