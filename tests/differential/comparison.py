# SPDX-License-Identifier: Apache-2.0
"""Runs a seed's sequence, and finds where two transcripts differ."""

import dataclasses
import json

import admin_scenarios
import group_scenarios
import log_scenarios
from known_differences import KNOWN
from sequence import Sequence

# Changes of metadata are slow in Kafka, so they get the smallest share.
SCENARIOS = [
    admin_scenarios.topics,
    *[admin_scenarios.validation, admin_scenarios.cluster, log_scenarios.idempotence, group_scenarios.offsets] * 2,
    *[log_scenarios.records, log_scenarios.transactions, group_scenarios.classic_group, group_scenarios.consumer_group] * 3,
]


def transcript(target, seed, versions):
    sequence = Sequence(target, seed, versions)
    SCENARIOS[seed % len(SCENARIOS)](sequence)
    return json.loads(json.dumps(sequence.transcript()))


@dataclasses.dataclass
class Difference:
    api: str
    version: int
    path: str  # of the field in the response, without list positions
    kafka: object
    chronik: object
    beside_error: bool  # both brokers report the same error in the field's struct
    request: dict
    earlier: list  # the APIs of the requests before it

    @property
    def step(self):
        return len(self.earlier)

    def __str__(self):
        return f"{self.api} {self.path}: Kafka {json.dumps(self.kafka)[:90]}, chronik {json.dumps(self.chronik)[:90]}"


def differing(kafka, chronik, path="", beside_error=False):
    """Yields path, both values and Difference.beside_error. Where error codes differ, nothing beside them is compared."""
    if isinstance(kafka, dict) and isinstance(chronik, dict):
        keys = ["error_code"] if kafka.get("error_code") != chronik.get("error_code") else sorted(kafka.keys() | chronik.keys())
        for key in keys:
            yield from differing(kafka.get(key), chronik.get(key), f"{path}.{key}".lstrip("."), kafka.get("error_code", 0) != 0)
    elif isinstance(kafka, list) and isinstance(chronik, list) and len(kafka) == len(chronik):
        for pair in zip(kafka, chronik, strict=True):
            yield from differing(*pair, path, beside_error)
    elif kafka != chronik:
        yield path, kafka, chronik, beside_error


def compare(of_kafka, of_chronik):
    """Returns the differences that are not listed, and the entries of KNOWN that were met. The comparison ends where
    the brokers' states may have diverged."""
    unlisted, listed = [], []
    for step, ((api, version, request, expected), (_, _, _, answered)) in enumerate(zip(of_kafka, of_chronik, strict=False)):
        for found in differing(expected, answered):
            difference = Difference(api, version, *found, request, [before[0] for before in of_kafka[:step]])
            known = next((entry for entry in KNOWN if entry.matches(difference)), None)
            listed.append(known) if known else unlisted.append(difference)
        if any(d.path.endswith("error_code") or not d.path for d in unlisted) or any(entry.diverges for entry in listed):
            break
    return unlisted, listed
