# SPDX-License-Identifier: Apache-2.0
"""The layouts on which manual_test.py follows the procedures. layout.sh gives the nodes their features."""

import dataclasses

LAYOUTS = ("plain", "stores", "tier", "stores_tier", "stretched", "stretched_stores_tier")


@dataclasses.dataclass(frozen=True)
class Procedure:
    name: str
    steps: list
    by_default: tuple = ("plain",)  # the layouts of the default run
    never: tuple = ()  # features that the procedure does not apply to

    def layouts(self):
        return [layout for layout in LAYOUTS if set(layout.split("_")).isdisjoint(self.never)]
