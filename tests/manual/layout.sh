#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Adds the features that LAYOUT names to the manual's nodes and topics; see layouts.py.

has() { [[ $LAYOUT == *$1* ]]; }

# add_layout CONFIG DATA_DIR: adds what the file lacks. Each rack becomes a datacenter.
add_layout() {
  local name
  if has stores && ! grep -qF '[[stores]]' "$1"; then
    for name in a b; do
      printf '[[stores]]\nname = "%s"\nclass = "fast"\ndirectory = "%s"\njournal_file_size = "2MiB"\n' $name "$2-$name" >> "$1"
    done
  fi
  if has tier && ! grep -q snapshot_local "$1"; then
    printf '[plugins.snapshot_sink]\nplugin = "snapshot_local"\ndirectory = "%s"\n' "$BASE/archive" >> "$1"
    printf '[archive]\nmax_delay = "1s"\nkeep_deleted = "7d"\n' >> "$1"
  fi
  if has stretched && ! grep -q replication_mode "$1"; then
    for name in a b c; do sed -i "s/rack = \"$name\"/&, datacenter = \"$name\"/" "$1"; done
    printf '[cluster.datacenters]\nprimary = "a"\nreplication_mode = "sync"\n' >> "$1"
  fi
}

# Sets the variable in which the manual expects the directories of the current machine's stores.
name_stores() {
  if has stores; then export STORES="$MACHINE/data-a $MACHINE/data-b"; fi
}

# A loaded machine may need more than the default of 15 seconds.
chronikctl_in_layout() {
  if [[ $* =~ "topic create "(orders|greetings) ]]; then
    if has stores; then set -- "$@" --config storage.class=fast; fi
    if has tier; then set -- "$@" --config remote.storage.enable=true --config local.retention.bytes=0; fi
  fi
  if has stretched && [[ $* == *"cluster add 4"* ]]; then set -- "$@" --datacenter a; fi
  command chronikctl --timeout 200 "$@"
}

# await_tiered DATA_DIR COUNT: with a tier, so many records have left the node's disks.
await_tiered() {
  while has tier && [ "$(chronikctl --data-dir "$1" --format json archive status | python3 -c '
import json, sys
print(sum(x["local_start_offset"] for x in json.load(sys.stdin)["partitions"] if x["topic"][0] != "_"))')" != "$2" ]; do sleep 1; done
}
