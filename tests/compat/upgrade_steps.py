# SPDX-License-Identifier: Apache-2.0
"""The steps under "To upgrade" in the changelog's newest release, and which names and pages they mention."""

import re

from releases import SOURCE


class UpgradeSteps:
    def __init__(self, changelog=None):
        newest = (changelog or (SOURCE / "CHANGELOG.md").read_text()).split("\n## ")[1]
        self.text = newest.partition("\n### To upgrade\n")[2].partition("\n### ")[0]

    def names(self, name):
        """Whether the name stands in backticks. `chronikctl acl create --topic` names both "acl create" and "--topic"."""
        whole = re.compile(rf"(?<![\w.-]){re.escape(name)}(?![\w.-])")
        return any(whole.search(" ".join(code.split())) for code in re.findall(r"`([^`]+)`", self.text))

    def links(self, target):
        """Whether a link leads to `docs/PAGE.md#ANCHOR`, or to any section of `docs/PAGE.md`."""
        return re.search(rf"\]\({re.escape(target)}[#)]", self.text) is not None
