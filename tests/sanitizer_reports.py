# SPDX-License-Identifier: Apache-2.0
"""Fails a test program at its end if a sanitizer has reported a fault in one of its brokers.

Tests kill brokers and expect a cluster to outlive one, so a broker that a sanitizer ends would often go unnoticed. The reports
are read from standard error, because gcc's UndefinedBehaviorSanitizer ignores log_path beside AddressSanitizer.
"""

import atexit
import os
import re

REPORT = re.compile(rb"(?m)^.*((ERROR|WARNING): \w+Sanitizer|: runtime error: )")
SHOWN_BYTES = 16_000
EXIT_STATUS = 66

logs = {}  # descriptors by inode; tests remove the files


def watch(path):
    status = os.stat(path)
    if (status.st_dev, status.st_ino) not in logs:
        logs[status.st_dev, status.st_ino] = os.open(path, os.O_RDONLY)


@atexit.register
def fail_if_any():
    texts = (os.pread(log, os.fstat(log).st_size, 0) for log in logs.values())
    reports = [text[found.start():][:SHOWN_BYTES].decode(errors="replace") for text in texts if (found := REPORT.search(text))]
    if reports:
        print("FAILED: a broker reported", *reports, sep="\n", flush=True)
        os._exit(EXIT_STATUS)
