# SPDX-License-Identifier: Apache-2.0
"""The surface that the programs show without a running broker: flags, commands, config keys and variables."""

import collections
import json
import os
import re
import subprocess

Key = collections.namedtuple("Key", "section plugin name type default overrides")
# A value for each variable that is not the default of its key. A variable that is not listed is set to that default.
VARIABLE_VALUES = {"CHRONIK_CLUSTER_PEERS": "1@127.0.0.1:9092;rack=r1", "CHRONIK_CLUSTER_DNS_SERVICE": "_chronik._tcp.test"}


def run(program, *arguments, variables=(), stdin=""):
    environment = {key: value for key, value in os.environ.items() if not key.startswith("CHRONIK_")} | dict(variables)
    return subprocess.run([program, *map(str, arguments)], input=stdin, capture_output=True, text=True, errors="replace",
                          env=environment, timeout=300, check=False)


def config_keys(programs):
    """Yields the keys of the kernel and of the plugins, from the registry that chronikd parses configs with."""
    section = plugin = None
    for line in run(programs / "bin/chronikd", "--generate-config-docs").stdout.splitlines():
        if found := re.fullmatch(r"## \[(.*)\]", line):
            section, plugin = found[1], None
        elif found := re.fullmatch(r'### plugin = "(.*)"', line):
            plugin = found[1]
        elif line.startswith("| `"):
            name, kind, default, overrides = (cell.strip() for cell in line.split("|")[1:5])
            literal = re.fullmatch(r"`([^`]*)`", default)
            yield Key(section, plugin, name.strip("`"), kind, literal and literal[1], re.findall(r"`([^`]*)`", overrides))


def key_items(key):
    name = f"config {key.section}.{key.name}" + (f" of {key.plugin}" if key.plugin else "")
    if key.type.startswith("one of "):
        yield from (f"{name}: {choice}" for choice in key.type.removeprefix("one of ").split(", "))
    else:
        yield from (f"{name}: {part.strip('`')}" for part in key.type.split(", "))


def variable_items(programs, key):
    """Sets each variable of a key, and asks chronikd where the value of that key comes from."""
    for variable in (name for name in key.overrides if not name.startswith("--")):
        value = VARIABLE_VALUES.get(variable, (key.default or "").strip('"'))
        printed = run(programs / "bin/chronikd", "--print-config", variables={variable: value}).stdout
        if re.search(rf"(?m)^\S*{key.name} = .*{variable}", printed):
            yield f"variable {variable} sets {key.section}.{key.name}"


def chronikd_items(programs):
    chronikd = programs / "bin/chronikd"
    for flag, value in re.findall(r"(?m)^  (--[a-z-]+)( [A-Z:]+\b(?= ))?", run(chronikd, "--help").stdout):
        # The unknown flag ends the program before it acts; the error lists every flag that it did not recognize.
        if f"unknown flag '{flag}'" not in run(chronikd, "--no-such-flag", flag, *value.split()).stderr:
            yield f"flag chronikd {flag}: {'takes a value' if value else 'switch'}"
    for key in config_keys(programs):
        yield from key_items(key)
        yield from variable_items(programs, key)
        yield from (f"flag chronikd {flag} sets {key.section}.{key.name}" for flag in key.overrides if flag.startswith("--"))
    for plugin in (programs / "lib/chronik/plugins").glob("*.so"):
        yield f"plugin {plugin.stem}"


def chronikctl_items(programs, command=()):
    name, heading = " ".join(["chronikctl", *command]), None
    result = run(programs / "bin/chronikctl", *command, "--help")
    if result.returncode == 0:
        yield f"command {name}"
    for line in result.stdout.splitlines():
        if re.fullmatch(r"[A-Za-z]+:", line):
            heading = line.lower()
        elif found := re.match(r"  (-\S+(?:, +-\S+)*|[a-z]\S*)", line):
            if heading == "subcommands:":
                yield from chronikctl_items(programs, (*command, found[1]))
            elif heading == "positionals:":
                yield f"argument {name} {found[1]}"
            else:
                yield from (f"flag {name} {flag}" for flag in re.findall(r"-[\w-]+", found[1]) if flag not in ("-h", "--help"))


def plugin_option_items(programs):
    """Covers the plugins that chronikd does not load, too: the snapshot sinks and the optional ones."""
    for folder, interfaces in (("plugins", "chronik.snapshot_sink/"), ("optional", "chronik.")):
        directory = programs / "lib/chronik" / folder
        listed = run(programs / "bin/chronikctl", "--format", "json", "plugin", "list", "--dir", directory)
        for plugin in json.loads(listed.stdout)["plugins"] if directory.exists() else ():
            if plugin["interfaces"][0]["id"].startswith(interfaces):
                yield from (f"option {option['key']} of {plugin['id']}: {option['type']}" for option in plugin["options"])


def bench_items(programs):
    """Leaves out the flags that gflags and other libraries add."""
    for part in run(programs / "bin/chronik-bench", "--help").stdout.split("Flags from "):
        if "tools/bench" in part.partition("\n")[0]:
            yield from (f"flag chronik-bench --{flag}" for flag in re.findall(r"(?m)^    -(\w+) \(", part))


def observe_offline(programs):
    return {*chronikd_items(programs), *chronikctl_items(programs), *plugin_option_items(programs), *bench_items(programs)}


def every_key_configs(programs):
    """Returns, by file name, configs that together set every key that has a literal default."""
    keys = [key for key in config_keys(programs) if key.default]
    choices = {"every-key.toml": ("log_wal", "metrics_prometheus", "transport_tcp", "discovery_static"),
               "every-key-other-plugins.toml": ("log_memory", "metrics_prometheus", "transport_thrift", "discovery_dns")}
    configs = {}
    for file, plugins in choices.items():
        sections = collections.defaultdict(dict)
        for key in keys:
            if key.plugin is None or key.plugin in plugins:
                sections[key.section][key.name] = key.default
            if key.plugin in plugins:
                sections[key.section]["plugin"] = f'"{key.plugin}"'
        sections["plugins"]["allow_volatile_log_store"] = sections["cluster"]["enabled"] = "true"
        peers = ", ".join(f'{{ id = {i}, addr = "127.0.0.1:909{i + 1}", rack = "r{i}" }}' for i in (1, 2, 3))
        sections["cluster.peers"]["nodes"] = f"[{peers}]"
        sections.pop("[validators]", None)  # no bundled plugin is a validator
        if "log_memory" in plugins:  # further stores need a durable default store
            sections.pop("[stores]", None)
        if "[stores]" in sections:
            sections["[stores]"] |= {"name": '"second"', "directory": '"second"'}
        if "discovery_dns" in plugins:
            sections["cluster.discovery"] |= {"mode": '"dns"', "dns_service": '"_chronik._tcp.test"'}
        configs[file] = "\n".join(f"[{section}]\n" + "".join(f"{name} = {value}\n" for name, value in values.items())
                                  for section, values in sections.items())
    return configs
