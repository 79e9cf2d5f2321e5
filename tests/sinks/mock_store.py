# SPDX-License-Identifier: Apache-2.0
"""The part of an object store that the mocks of S3 and Azure share: checksums, ranges and pages."""

import base64
import hashlib
import threading
import zlib

from mock_service import MockService, Response

PAGE_OBJECTS = 5


def element(tag, content="", **children):
    return f"<{tag}>{content}{''.join(element(*child) for child in children.items())}</{tag}>"


def error(status, code, message=""):
    return Response(status, element("Error", Code=code, Message=message))


class MockStore(MockService):
    """A subclass has `reject(request)`, which returns an error or None, and `execute(request)`."""

    def __init__(self):
        self.objects, self.lock = {}, threading.Lock()
        self.token = None  # if set, the only valid credential
        super().__init__(self.check_and_execute)

    def check_and_execute(self, request):
        if self.token and request.headers.get("authorization") != f"Bearer {self.token}":
            return error(401, "InvalidAuthenticationInfo", f"rejected: {request.headers.get('authorization')}")
        if request.headers.get("content-md5") not in (None, base64.b64encode(hashlib.md5(request.body).digest()).decode()):
            return error(400, "InvalidDigest")
        with self.lock:
            return self.reject(request) or self.execute(request)

    def store(self, key, data):
        self.objects[key] = data, f'"{zlib.crc32(data)}"'

    def read(self, key, request):
        data, etag = self.objects[key]
        if request.headers.get("if-match", etag) != etag:
            return error(412, "ConditionNotMet")
        first, last = map(int, request.headers["range"].removeprefix("bytes=").split("-"))
        if not (part := data[first:last + 1]):
            return error(416, "InvalidRange")
        return Response(206, part, {"ETag": etag, "Content-Range": f"bytes {first}-{first + len(part) - 1}/{len(data)}"})

    def page(self, prefix, marker):
        """The sizes by key, and the marker of the next page."""
        keys = sorted(key for key in self.objects if key.startswith(prefix) and key >= marker)
        return {key: len(self.objects[key][0]) for key in keys[:PAGE_OBJECTS]}, min(keys[PAGE_OBJECTS:], default="")

    def puts(self):
        return [request for request in self.requests if request.method == "PUT"]
