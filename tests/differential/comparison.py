# SPDX-License-Identifier: Apache-2.0
"""Finds where two transcripts differ."""

import collections
import dataclasses
import json

from known_differences import DENIALS, KNOWN

OPERATIONS_OMITTED = -(2**31)
MEMBER_ID_REQUIRED = 79


@dataclasses.dataclass
class Difference:
    api: str
    version: int
    path: str  # of the field in the response, without list positions
    kafka: object
    chronik: object
    beside_error: int  # the error that both brokers report in the field's struct, or 0
    request: dict
    earlier: list  # the APIs of the requests before it
    as_before: bool  # chronik's response equals its previous one
    failed_before: collections.Counter = dataclasses.field(default_factory=collections.Counter)  # at Kafka, by API

    @property
    def step(self):
        return len(self.earlier)

    @property
    def concerns_access(self):
        if self.path.endswith("authorized_operations"):
            return not self.beside_error or self.beside_error in DENIALS or self.chronik != OPERATIONS_OMITTED
        if self.api in ("ListGroups", "ListTransactions") and "sent_by" in self.request:
            return True
        return self.beside_error in DENIALS or has_denial({self.path: [self.kafka, self.chronik]})

    def __str__(self):
        return f"{self.api} {self.path}: Kafka {json.dumps(self.kafka)[:90]}, chronik {json.dumps(self.chronik)[:90]}"


def has_denial(value, key=""):
    if isinstance(value, dict):
        return any(has_denial(item, name) for name, item in value.items())
    if isinstance(value, list):
        return any(has_denial(item, key) for item in value)
    return key.endswith("error_code") and value in DENIALS


def has_failed(response):
    return isinstance(response, dict) and response.get("error_code", 0) not in (0, MEMBER_ID_REQUIRED)


def differing(kafka, chronik, path="", beside_error=0):
    """Yields path, both values and Difference.beside_error. Where error codes differ, nothing beside them is compared."""
    if isinstance(kafka, dict) and isinstance(chronik, dict):
        keys = ["error_code"] if kafka.get("error_code") != chronik.get("error_code") else sorted(kafka.keys() | chronik.keys())
        error = beside_error if beside_error in DENIALS else kafka.get("error_code", 0)  # a denial covers nested structs
        for key in keys:
            yield from differing(kafka.get(key), chronik.get(key), f"{path}.{key}".lstrip("."), error)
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
            earlier = [before[0] for before in of_kafka[:step]]
            difference = Difference(api, version, *found, request, earlier, step > 0 and answered == of_chronik[step - 1][3])
            difference.failed_before.update(before[0] for before in of_kafka[:step] if has_failed(before[3]))
            known = next((entry for entry in KNOWN if entry.matches(difference)), None)
            listed.append(known) if known else unlisted.append(difference)
        if any(d.path.endswith("error_code") or not d.path for d in unlisted) or any(entry.diverges for entry in listed):
            break
    return unlisted, listed
