#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The preStop hook: keeps the broker serving until the cluster can do without it.
# usage: stop.sh SECONDS. Gives up after SECONDS in which waiting could not help, as with a topic that has one replica.
#
# The hook learns the state of the release from the DNS, because the kubelet does not update the files of a deleted pod.
set -u
export CHRONIKCTL_PROFILE=
ordinal=${POD_NAME##*-}
turn_seconds=6

# The final dot keeps the resolver from trying the search domains, one of which may answer for every name.
resolves() { getent hosts "$1." >/dev/null; }
addresses() { getent ahosts "$1" | cut -d ' ' -f 1; }

# Takes the output of `cluster health`, and prints the ids of the nodes that it reports as down or not serving.
missing_nodes() {
  printf '%s\n' "$1" | sed -En '/"kind" *: *"(dead_broker|not_serving)"/,/^ *}/ s/^ *"node" *: *([0-9]+).*/\1/p'
}

# Takes the output of `cluster health`. Fails if no pod is left but deleted ones, as after an uninstall or with 0 replicas.
release_goes_on() {
  # The service NAME-ready lists the pods that are ready and not deleted. A cached answer may still list this pod.
  own=$(addresses "$POD_NAME.$POD_DOMAIN")
  addresses "${POD_DOMAIN%%-nodes.*}-ready.${POD_DOMAIN#*.}." | grep -qvxF "$own" && return 0
  # A missing node whose pod has an address is starting. This pod's own name proves nothing, because it is in /etc/hosts.
  for node in $(missing_nodes "$1"); do
    [ "$node" != $((ordinal + 1)) ] && resolves "${POD_NAME%-*}-$((node - 1)).$POD_DOMAIN" && return 0
  done
  # An outage of the DNS must not pass for an uninstall.
  ! resolves "kubernetes.default.${POD_DOMAIN#*.*.}"
}

another_node_is_awaited() {
  health=$(chronikctl --format json cluster health)
  case $health in
    # A node outside the majority protects nothing, and its restart may be the repair.
    *'"no_metadata_leader"'*) return 1 ;;
    *'"dead_broker"'* | *'"under_replicated"'* | *'"under_min_isr"'*) release_goes_on "$health" ;;
    *) return 1 ;;
  esac
}

# `safe-to-stop` reserves nothing, so pods that are deleted together take turns by the clock. A pod asks in the first two seconds
# of its turn. The rest is for its broker to get the signal, and for the difference between the machines' clocks.
await_turn() {
  turns=$(cat /etc/chronik/replicas)
  [ "$turns" -gt "$ordinal" ] || turns=$((ordinal + 1))
  until [ $((($(date +%s) - ordinal * turn_seconds) % (turns * turn_seconds))) -lt 2 ]; do sleep 1; done
}

since=$(date +%s)
while true; do
  if chronikctl cluster safe-to-stop; then
    await_turn
    chronikctl cluster safe-to-stop && exit 0
    since=$(date +%s)
  elif another_node_is_awaited; then
    since=$(date +%s)
  elif [ $(($(date +%s) - since)) -ge "$1" ]; then
    echo "stopping $POD_NAME although it is not safe: waiting for other nodes has not helped in $1 s" >&2
    exit 1
  fi
  sleep 1
done
