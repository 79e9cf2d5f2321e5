#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The preStop hook: keeps the broker serving until the cluster can do without it.
# usage: stop.sh SECONDS. Gives up after SECONDS in which waiting could not help, as with a topic that has one replica.
set -u
export CHRONIKCTL_PROFILE=

another_node_is_awaited() {
  # No node comes back to a release that is scaled to 0, or whose service is deleted.
  [ "$(cat /etc/chronik/replicas)" != 0 ] && getent hosts "$POD_NAME.$POD_DOMAIN" >/dev/null || return 1
  case $(chronikctl --format json cluster health) in
    # A node outside the majority protects nothing, and its restart may be the repair.
    *'"no_metadata_leader"'*) return 1 ;;
    *'"dead_broker"'* | *'"under_replicated"'* | *'"under_min_isr"'*) return 0 ;;
    *) return 1 ;;
  esac
}

since=$(date +%s)
until chronikctl cluster safe-to-stop; do
  if another_node_is_awaited; then
    since=$(date +%s)
  elif [ $(($(date +%s) - since)) -ge "$1" ]; then
    echo "stopping $POD_NAME although it is not safe: waiting for other nodes has not helped in $1 s" >&2
    exit 1
  fi
  sleep 1
done
