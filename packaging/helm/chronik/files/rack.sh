#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Asks Kubernetes for the label RACK_LABEL of the node NODE_NAME, and leaves it for start.sh.
set -eu
account=/etc/chronik-account
server=$KUBERNETES_SERVICE_HOST
case $server in *:*) server=[$server] ;; esac
node=$(echo "Authorization: Bearer $(cat $account/token)" |
  curl --fail --silent --show-error --max-time 30 --noproxy '*' --cacert $account/ca.crt --header @- \
    "https://$server:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$NODE_NAME?pretty=true")
rack=$(printf '%s\n' "$node" | sed -n '/^    "labels": {$/,/}/p' | grep -F "\"$RACK_LABEL\":" | cut -d '"' -f 4)
if [ -z "$rack" ]; then
  echo "node $NODE_NAME has no label $RACK_LABEL, which the value rackLabel names" >&2
  exit 1
fi
echo "$rack" >/etc/chronik-rack/rack
