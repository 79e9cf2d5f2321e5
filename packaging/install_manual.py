# SPDX-License-Identifier: Apache-2.0
"""Installs the manual, the examples and the files that operators copy. usage: install_manual.py PREFIX

The pages are written for the checkout. A link follows its file to the installed place, or becomes text if that is not installed.
"""

import os
import pathlib
import re
import shutil
import sys

SOURCE = pathlib.Path(__file__).resolve().parents[1]
MANUAL = ("README.md", "CONTRIBUTING.md", "SECURITY.md", "docs/**/*", "examples/*", "examples/*/*",
          "interfaces/*.md", "plugins/*/*.md", "kernel/archive/FORMAT.md", "tests/differential/README.md",
          "tests/kafka_suite/README.md", "tests/simulation/README.md", "kernel/README.md")
SHARED_FOLDERS = ("configs", "packaging/grafana", "packaging/prometheus")
LINK = re.compile(r"\[(?P<text>[^\[\]]+)\]\((?P<path>[^):#\s]+)(?P<fragment>#[^)]*)?\)")

Places = dict[pathlib.Path, pathlib.Path]


def installed_places(prefix: pathlib.Path) -> Places:
    places = {path: prefix / "share/doc/chronik" / path.relative_to(SOURCE) for names in MANUAL for path in SOURCE.glob(names)}
    places |= {path: prefix / "share/chronik" / path.parent.name / path.name
               for folder in SHARED_FOLDERS for path in (SOURCE / folder).iterdir()}
    # debhelper would turn CHANGELOG.md into changelog.gz, which breaks the links to it.
    places[SOURCE / "CHANGELOG.md"] = prefix / "share/doc/chronik/RELEASES.md"
    return {path: place for path, place in places.items() if path.is_file()}


def with_installed_links(page: pathlib.Path, places: Places) -> str:
    def relink(link: re.Match[str]) -> str:
        target = pathlib.Path(os.path.normpath(page.parent / link["path"]))
        if target not in places:
            return f"{link['text']} (`{target.relative_to(SOURCE)}` in the source)"
        return f"[{link['text']}]({os.path.relpath(places[target], places[page].parent)}{link['fragment'] or ''})"

    return LINK.sub(relink, page.read_text())


def install(prefix: pathlib.Path) -> None:
    places = installed_places(prefix)
    for path, place in places.items():
        place.parent.mkdir(parents=True, exist_ok=True)
        if path.suffix == ".md":
            place.write_text(with_installed_links(path, places))
        else:
            shutil.copyfile(path, place)


if __name__ == "__main__":
    install(pathlib.Path(sys.argv[1]))
