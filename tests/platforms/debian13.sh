#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs both commands of the README on HEAD, in a Debian 13 root that stays in build/debian13. An argument replaces the commands.
# Exit status 77 and one line without root, or if Debian 13 cannot be fetched.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

. tests/platforms/in_root.sh

archive=$(tests/peers/install_debian_root.sh 13 trixie)
prepare_root "$PWD/build/debian13" "$archive"
run_in_root "$PWD/build/debian13" bash -c "${1:-tools/dev run --once && tools/dev test}"
