#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Starts the broker of a pod. The StatefulSet sets the POD_* variables; the arguments go to chronikd.
set -eu
ordinal=${POD_NAME##*-}
host=$POD_NAME.$POD_DOMAIN
identity=${CHRONIK_BROKER_DATA_DIR:-/var/lib/chronik}/identity.json

listener() { echo "$1@$POD_ANY_ADDRESS:$2;protocol=sasl_ssl;advertised=$3;tls_cert_file=$4/tls.crt;tls_key_file=$4/tls.key"; }

listeners=$(listener SASL_SSL 9093 "$host:9093" /etc/chronik-tls)
if [ -n "${POD_EXTERNAL_ADDRESSES:-}" ]; then
  address=$(echo "$POD_EXTERNAL_ADDRESSES" | cut -d , -f $((ordinal + 1)))
  listeners=$listeners,$(listener EXTERNAL 9094 "$address" /etc/chronik-external-tls)
fi
export CHRONIK_BROKER_LISTENERS="${CHRONIK_BROKER_LISTENERS:-$listeners}"
if [ -n "${POD_PLAINTEXT:-}" ]; then
  set -- --listen "$POD_ANY_ADDRESS:9092" --advertised-listener "$host:9092" "$@"
fi

if [ -f /etc/chronik-rack/rack ]; then
  CHRONIK_CLUSTER_RACK=$(cat /etc/chronik-rack/rack)
  export CHRONIK_CLUSTER_RACK
fi

# Kubernetes keeps the volume of a pod that was scaled away, and gives it to the next pod of that name.
if grep -qs '"retired"' "$identity"; then
  chronikctl cluster rejoin
elif [ "$ordinal" = 0 ] && ! grep -qs '"established"' "$identity"; then
  for flag in ${POD_RESTORE_FLAGS:-}; do set -- "$flag" "$@"; done
fi

# The job of `apply.file` needs a login, and only a broker's own socket can create the first.
ensure_first_user() {
  users=$(chronikctl --format json user list 2>/dev/null) || return 1
  case $users in
    *'"name"'*) ;;
    *) printenv CHRONIKCTL_PASSWORD | chronikctl user create "$POD_FIRST_USER" --password-stdin ;;
  esac
}
if [ "$ordinal" = 0 ] && [ -n "${POD_FIRST_USER:-}" ]; then
  while kill -0 $$ && ! ensure_first_user; do sleep 1; done &
fi

exec chronikd --config /etc/chronik/chronik.toml --cluster-config /etc/chronik/extra.toml --node-id $((ordinal + 1)) "$@"
