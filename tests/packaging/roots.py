# SPDX-License-Identifier: Apache-2.0
"""Runs what the packages install, in bare roots and in namespaces of its own."""

import fcntl
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import tempfile
import unittest

from peer_programs import SOURCE, program

# serve EXPECTED COMMAND...: runs the broker, sends one record with kcat, and expects so many in all.
SERVE = """
ip link set lo up
serve() {
  local expected=$1
  shift
  "$@" &
  local broker=$!
  until kcat -b 127.0.0.1:9092 -L >/dev/null 2>&1; do kill -0 $broker; done
  echo record | kcat -b 127.0.0.1:9092 -P -t kept
  [ "$(kcat -b 127.0.0.1:9092 -C -t kept -e -q | wc -l)" = "$expected" ]
  eval "${CHECK:-}"
  pkill -TERM -x chronikd  # the only one in this PID namespace
  wait $broker
}
"""


def run(*command, **options):
    result = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False, timeout=3600, **options)
    assert result.returncode == 0, f"{command[:6]}: {result.returncode}\n{result.stdout[-3000:]}\n{result.stderr[-3000:]}"
    return result.stdout


def isolated(script, network=True):
    """Runs bash in namespaces that end all its processes and mounts with it. chronikd would reject the tests' variables."""
    env = {name: value for name, value in os.environ.items() if not name.startswith("CHRONIK_")}
    return run("unshare", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child", *(["--net"] if network else []),
               "bash", "-euxo", "pipefail", "-c", (SERVE if network else "") + script, env=env)


def build_packages(command):
    """Runs `tools/dev package` or `portable`, which share a build folder, and returns that folder."""
    if not shutil.which("micromamba"):
        raise unittest.SkipTest("the packages are built with micromamba, which is not here")
    with open(SOURCE / "tools/dev") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        run(SOURCE / "tools/dev", command)
    return SOURCE / "build/portable"


def bare_root(*name_and_suite):
    """The archive of a Debian root without further packages; by default Debian 12."""
    program("mmdebstrap")
    made = subprocess.run([SOURCE / "tests/peers/install_debian_root.sh", *name_and_suite], capture_output=True, text=True,
                          check=False)
    if made.returncode:
        raise unittest.SkipTest(made.stderr.strip())
    return made.stdout.strip()


def work_folder(case):
    """A temporary folder of a test class, which any user may enter. Skips the class without root."""
    if os.geteuid() != 0:
        raise unittest.SkipTest("needs to be root")
    work = pathlib.Path(case.enterClassContext(tempfile.TemporaryDirectory(prefix="chronik-packages-")))
    work.chmod(0o755)
    return work


def buildah_with_base(work):
    """The command of a buildah whose image `base` stands in for debian:12-slim, so that no registry is needed."""
    buildah = [program("buildah"), "--root", work / "images", "--runroot", work / "run", "--storage-driver", "vfs"]
    base = run(*buildah, "from", "scratch").strip()
    run(*buildah, "add", base, bare_root(), "/")
    run(*buildah, "commit", "--rm", base, "base")
    return buildah


def serve_from_image(buildah, work, image="chronik"):
    """Runs the image's entry point as a container engine would: as any user, on a read-only root."""
    entry = shlex.join(json.loads(run(*buildah, "inspect", "--type", "image", image))["OCIv1"]["config"]["Entrypoint"])
    root = run(*buildah, "mount", run(*buildah, "from", "--pull-never", image).strip()).strip()
    volume = tempfile.mkdtemp(dir=work) + "/volume"
    run("cp", "-a", f"{root}/var/lib/chronik", volume)  # as a runtime fills a new volume
    isolated(f"""mount -o bind,ro {root} {root}; mount -t proc proc {root}/proc; mount --bind {volume} {root}/var/lib/chronik
        as_anybody="chroot --userspec=54321:0 {root}"
        $as_anybody chronikctl plugin inspect /usr/lib/chronik/plugins/validator_schema.so
        CHECK="$as_anybody chronikctl cluster health" serve 1 $as_anybody {entry}
        KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:9092 CHECK="$as_anybody kafka-topics --bootstrap-server 127.0.0.1:9092 --list" \\
          serve 2 $as_anybody {entry}
        mount -t tmpfs tmpfs {root}/tmp; serve 1 $as_anybody {entry} --dev
        mount -t tmpfs -o mode=770 tmpfs {root}/var/lib/chronik
        KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:9092 KAFKA_LOG_DIRS=/tmp/kafka CHECK="$as_anybody chronikctl cluster health" \\
          serve 1 $as_anybody {entry}
        serve 1 $as_anybody {entry}""")
