#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Sourced by manual_test.py before the manual's commands: the steps that a scenario adds to them.
set -eo pipefail
BASE=$HOME/chronik-nodes
PATH=$BUILD/bin:$PATH

# The balancer moves nothing to a file system that is nearly full, and the machine's may be full of other things.
export CHRONIK_BALANCER_DISK_HIGH_PERCENT=100

# The manual sleeps only between polls. Polls faster, and stops waiting if a node has exited.
sleep() {
  local file
  for file in "$BASE"/*/pid; do
    if [ -e "$file" ] && ! kill -0 "$(cat "$file")"; then
      echo "the node of $file has exited"
      exit 1
    fi
  done
  command sleep 0.1
}

await_healthy() { until ctl "$1" cluster health; do sleep 1; done; }

kill_node() {
  kill -KILL "$(cat "$BASE/$1/pid")"
  await_exit "$1" || true
}

lose_disk() {
  kill_node "$1"
  rm -r "${BASE:?}/$1/data"
  mkdir -p "$BASE/$1/data/lost+found"
}

# has_later_stamp WITNESS NODE: the witness has stored a stamp that the node's copy lacks.
has_later_stamp() {
  python3 -c '
import json, sys
witness, copy = (json.load(open(path)) for path in sys.argv[1:])
sys.exit(not any(x["node_id"] == copy["node_id"] and x["count"] > copy["stamp"] for x in witness.get("witnessed", [])))' \
    "$BASE/$1/data/identity.json" "$BASE/$2/copy/identity.json"
}

# restore_old_copy NODE WITNESS...: starts the node on an old copy of its data, and expects it to be refused.
restore_old_copy() {
  local witness status=0
  stop_node "$1"
  cp -a "$BASE/$1/data" "$BASE/$1/copy"
  start_node "$1"
  for witness in "${@:2}"; do
    until has_later_stamp "$witness" "$1"; do sleep 1; done
  done
  await_healthy "$1"
  stop_node "$1"
  rm -r "${BASE:?}/$1/data"
  mv "$BASE/$1/copy" "$BASE/$1/data"
  start_node "$1"
  await_exit "$1" || status=$?
  [ "$status" = 78 ]
}

# holds NODE EXPRESSION: evaluates Python on the node's view. `p` lists the partitions of user topics and `c` is its cluster.
holds() {
  { ctl "$1" --format json partitions list && ctl "$1" --format json cluster status; } | python3 -c '
import json, sys
text = sys.stdin.read()
first, end = json.JSONDecoder().raw_decode(text)
partitions = [x for x in first["partitions"] if not x["topic"].startswith("__")]
sys.exit(not eval(sys.argv[1], {"p": partitions, "c": json.loads(text[end:])["cluster"]}))' "$2"
}

await_that() { until holds "$@"; do sleep 1; done; }

# expect_records NODE TOPIC COUNT: the topic holds exactly the numbers 1 to COUNT.
expect_records() { ctl "$1" consume "$2" | sort -n | diff - <(seq "$3"); }

# await_archived TOPIC COUNT: the sink knows the topic, and has so many of its records.
await_archived() {
  until [ "$(ctl 1 --format json archive list --topic "$1" | python3 -c '
import json, sys
print(sum(row["end_offset"] for row in json.load(sys.stdin)["partitions"]))' 2> /dev/null)" = "$2" ]; do sleep 1; done
}

# start_writing ARGUMENT...: runs keep_writing.py until stop_writing, which fails if it has. It ends with its input, which
# the brokers must not inherit, so a process of its own holds that open.
start_writing() {
  mkfifo "$BASE/input" "$BASE/output"
  CHRONIK_BUILD=$BUILD python3 "$MANUAL_TEST/keep_writing.py" "$@" < "$BASE/input" > "$BASE/output" &
  writer=$!
  tail -f /dev/null > "$BASE/input" &
  holder=$!
  read -r _ < "$BASE/output"
}

stop_writing() {
  kill "$holder"
  wait "$writer"
  rm "$BASE/input" "$BASE/output"
}
