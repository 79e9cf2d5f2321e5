# SPDX-License-Identifier: Apache-2.0
"""Stands in for Kafka's reassignment tool, which needs Java and a download.

Takes the options that the manual uses and sends the same requests. tests/clients/interop_tools_test.py runs the real tools.
"""

import argparse
import json
import pathlib
import sys
import types

from cluster import reassign_test as requests


def parse():
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    tools = parser.add_subparsers(dest="tool", required=True)
    reassign = tools.add_parser("reassign-partitions", allow_abbrev=False)
    reassign.add_argument("--reassignment-json-file", type=pathlib.Path)
    action = reassign.add_mutually_exclusive_group(required=True)
    action.add_argument("--execute", action="store_true")
    action.add_argument("--list", action="store_true")
    reassign.add_argument("--bootstrap-server", required=True)
    return parser.parse_args()


def main():
    options = parse()
    host, port = options.bootstrap_server.split(":")
    node = types.SimpleNamespace(host=host, port=int(port))
    errors = {}
    if options.execute:
        plan = json.loads(options.reassignment_json_file.read_text())["partitions"]
        errors = requests.reassign(node, {(row["topic"], row["partition"]): row["replicas"] for row in plan})
    else:
        print(requests.reassignments(node) or "No partition reassignments found.")
    if any(errors.values()):
        sys.exit(f"{options.tool} failed: {errors}")


if __name__ == "__main__":
    main()
