#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Stands in for machines with the Debian package. Machine N has the address 127.0.0.N and the folder $BASE/N, to which
# pages.py maps the manual's paths.

PACKAGE=$MANUAL_TEST/../../packaging/systemd

# log_in NODE: the following commands run on that machine. The first login installs the package's files.
log_in() {
  NODE=$1 HOST=127.0.0.$1 MACHINE=$BASE/$1
  if [ ! -d "$MACHINE" ]; then
    mkdir -p "$MACHINE"/{etc,data,backups}
    sed "s|/var/lib/chronik|$MACHINE/data|" "$PACKAGE/chronik.toml" > "$MACHINE/etc/chronik.toml"
  fi
  name_stores
}

# Runs the last ExecStart of the unit and its drop-ins.
start_node() {
  local folder=$BASE/$1 flags
  # Real machines have the same path, which `cluster add` copies.
  sed -i "s|^data_dir = \"$BASE/[0-9]*/data\"|data_dir = \"$folder/data\"|" "$folder/etc/chronik.toml"
  add_layout "$folder/etc/chronik.toml" "$folder/data"
  read -ra flags < <(cat "$PACKAGE/chronik.service" "$folder"/units/chronik.service.d/*.conf 2> /dev/null |
    sed -n "s| /etc/chronik| $folder/etc|; s|^ExecStart=/usr/bin/chronikd||p" | tail -n 1)
  chronikd "${flags[@]}" --http-listen "127.0.0.$1:$HTTP_PORT" >> "$folder/log" 2>&1 &
  echo $! > "$folder/pid"
}

# await_exit NODE: returns the exit code of the node.
await_exit() {
  local pid
  pid=$(cat "$BASE/$1/pid")
  rm "$BASE/$1/pid"
  wait "$pid"
}

stop_node() {
  kill -TERM "$(cat "$BASE/$1/pid")"
  await_exit "$1"
}

# Fails if the node exits first, as the start of a unit with Type=notify does.
await_ready() {
  until curl -sf -o /dev/null "http://127.0.0.$1:$HTTP_PORT/readyz"; do
    if [ -e "$BASE/$1/pid" ] && ! kill -0 "$(cat "$BASE/$1/pid")"; then
      await_exit "$1" || echo "node $1 has exited with $?"
      return 1
    fi
    command sleep 0.1
  done
}

systemctl() {
  case $* in
    "start chronik" | "enable --now chronik") start_node "$NODE"; await_ready "$NODE" ;;
    "enable --now --no-block chronik") start_node "$NODE" ;;
    "stop chronik") stop_node "$NODE" ;;
    "restart chronik") stop_node "$NODE"; systemctl start chronik ;;
    daemon-reload) ;;
    *) echo "$HOST has no stand-in for: systemctl $*"; exit 1 ;;
  esac
}

# Without options, the packaged program addresses the broker of its machine.
chronikctl() {
  if [[ $1 == --data-dir || $1 == --bootstrap ]]; then chronikctl_in_layout "$@"; else ctl "$NODE" "$@"; fi
}

ctl() { chronikctl_in_layout --config "$BASE/$1/etc/chronik.toml" --data-dir "$BASE/$1/data" "${@:2}"; }
