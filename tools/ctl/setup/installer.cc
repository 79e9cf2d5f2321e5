// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/setup/installer.h"

#include <format>
#include <string_view>

#include "kernel/base/shell_word.h"

namespace chronik::ctl {
namespace {

// Everything is in functions that the last line calls, so a script that is cut short does nothing.
constexpr std::string_view kInstallerSteps = R"script(
fail() {
  echo "node $node: $*" >&2
  exit 1
}

how_to_start_over() {
  echo "To install this node again, stop chronik, and move $folder/chronik.toml, the files '$names' beside it," \
    "chronik.toml.orig and the data directory's content aside."
}

warn_of_another_host() {
  command -v getent > /dev/null && own=$(hostname -I 2> /dev/null) || return 0
  for address in $(getent ahosts "$host" | cut -d ' ' -f 1); do
    case " $own $address" in *" $address "* | *" 127."*) return 0 ;; esac
  done
  echo "node $node: warning: $host is not an address of this machine; is this the right script?" >&2
}

is_packaged_config() {
  [ "$(grep -Ev '^[[:space:]]*(#|$)' "$1")" = "$(printf '[broker]\ndata_dir = "/var/lib/chronik"')" ]
}

refuse_existing_files() {
  for name in $names chronik.toml.orig; do
    if [ -e "$folder/$name" ] || [ -L "$folder/$name" ]; then
      fail "$folder/$name exists; nothing is written. $(how_to_start_over)"
    fi
  done
  if [ -e "$folder/chronik.toml" ] && ! is_packaged_config "$folder/chronik.toml"; then
    fail "$folder/chronik.toml has settings of its own; add them to this script, and move that file aside"
  fi
}

refuse_unfit_machine() {
  command -v chronikd > /dev/null || fail "chronikd is not installed"
  [ -w "$folder" ] || fail "cannot write to $folder; run this as root"
  data_dir=$(config | sed -n 's/^data_dir = "\(.*\)"$/\1/p')
  if [ -e "$data_dir/identity.json" ]; then fail "a broker has run in $data_dir. $(how_to_start_over)"; fi
}

install_files() {
  refuse_existing_files
  umask 077
  set -C
  mkdir -p "$folder"
  if [ -e "$folder/chronik.toml" ]; then mv "$folder/chronik.toml" "$folder/chronik.toml.orig"; fi
  replacement=$(printf '%s' "$folder" | sed 's/[&|]/\\&/g')
  config | sed "s|\"/etc/chronik/|\"$replacement/|g" > "$folder/chronik.toml"
  write_credentials
}

start_service() {
  for name in $names chronik.toml; do
    chgrp chronik "$folder/$name"
    chmod 640 "$folder/$name"
  done
  chronikd --config "$folder/chronik.toml" --check-config > /dev/null
  systemctl enable --now --no-block chronik
}

main() {
  case ${1-/} in
    *[\"\\]* | [!/]* | '') fail "the folder must be an absolute path without quotes or backslashes, not '$1'" ;;
  esac
  folder=${1-/etc/chronik}
  if [ $# -gt 0 ]; then
    install_files
    echo "node $node is installed in $folder"
  else
    refuse_unfit_machine
    warn_of_another_host
    install_files
    start_service
    echo "node $node is installed, and starts"
  fi
}

main "$@"
)script";

// No line of a config, of PEM or of base64 equals the delimiter.
std::string HereDocument(const std::string& command, const std::string& text) {
  return std::format("  {} <<'END OF FILE'\n{}END OF FILE\n", command, text);
}

}  // namespace

std::string InstallCommand(const config::Peer& node, const std::string& script) {
  return std::format("ssh {} sh < {}", ShellWord("root@" + node.address.host), ShellWord(script));
}

std::string InstallerScript(const config::Peer& node, const NodeFiles& files) {
  const std::string id = std::to_string(node.id);
  std::string names;
  std::string credentials;
  for (const auto& [name, text] : files.others) {
    names += (names.empty() ? "" : " ") + name;
    credentials += HereDocument("cat > \"$folder/" + name + "\"", text);
  }
  std::string script =
      "#!/bin/sh\n# Sets up node " + id + " of a chronik cluster. Keep this file secret: it has keys.\n";
  script += "# On a machine with the package, this installs the files and starts the service:\n";
  script += "#   " + InstallCommand(node, "node-" + id + ".sh") + "\n";
  script += "# With a folder as its argument, it only writes the files there.\n";
  script += std::format("set -eu\nnode={}\nhost='{}'\nnames='{}'\n\n", id, node.address.host, names);
  script += "config() {\n" + HereDocument("cat", files.config) + "}\n\n";
  script += "write_credentials() {\n" + credentials + "}\n";
  return script.append(kInstallerSteps);
}

}  // namespace chronik::ctl
