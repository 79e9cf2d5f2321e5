# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka's transcripts in a file: compressed JSON lines, first the API versions, then one line per seed."""

import json
import lzma


def write(path, versions, transcripts):
    with lzma.open(path, "wt") as file:
        for line in [versions, *transcripts.items()]:
            print(json.dumps(line, separators=(",", ":")), file=file)


def read(path):
    """The API versions, and the transcripts by seed."""
    with lzma.open(path, "rt") as file:
        return json.loads(next(file)), dict(map(json.loads, file))
