# SPDX-License-Identifier: Apache-2.0
"""A bucket that verifies Signature Version 4, or an access token as Google Cloud Storage does."""

import collections
import hashlib
import hmac
import re
import time
import urllib.parse
import uuid

from mock_service import Response
from mock_store import MockStore, element, error

Upload = collections.namedtuple("Upload", "key began parts")


def iso_time(seconds=None):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class MockS3(MockStore):
    def __init__(self):
        self.root, self.region = "/chronik/", "us-east-1"
        self.access_key, self.secret_key, self.session_token = "access", "HIDE-secret", None
        self.uploads = {}
        super().__init__()

    def authorization(self, request):
        headers = request.headers
        names = sorted({"host", *(name for name in headers if name.startswith("x-amz-")),
                        *re.search(r"SignedHeaders=([^,]+)", headers["authorization"])[1].split(";")})
        canonical = [request.method, request.path, urllib.parse.urlencode(sorted(request.query.items())),
                     *(f"{name}:{headers[name]}" for name in names), "", ";".join(names), headers["x-amz-content-sha256"]]
        scope = f"{headers['x-amz-date'][:8]}/{self.region}/s3/aws4_request"
        key = f"AWS4{self.secret_key}".encode()
        for step in scope.split("/"):
            key = hmac.digest(key, step.encode(), "sha256")
        digest = hashlib.sha256("\n".join(canonical).encode()).hexdigest()
        signature = hmac.digest(key, f"AWS4-HMAC-SHA256\n{headers['x-amz-date']}\n{scope}\n{digest}".encode(), "sha256").hex()
        return f"AWS4-HMAC-SHA256 Credential={self.access_key}/{scope}, SignedHeaders={';'.join(names)}, Signature={signature}"

    def reject(self, request):
        if self.token:
            if any(name.startswith("x-amz-") for name in request.headers):
                return error(400, "InvalidArgument")
        elif request.headers["authorization"] != self.authorization(request):
            return error(403, "SignatureDoesNotMatch")
        if request.headers.get("x-amz-security-token") != self.session_token:
            return error(403, "InvalidToken")
        return None if request.path.startswith(self.root) else error(404, "NoSuchBucket")

    def execute(self, request):
        key = request.path.removeprefix(self.root)
        if not key:
            return self.list(request.query)
        if request.query:
            return self.multipart(key, request)
        if request.method == "PUT":
            self.store(key, request.body)
            return Response(200, "", {"ETag": self.objects[key][1]})
        if request.method == "DELETE":
            self.objects.pop(key, None)
            return Response(204)
        return self.read(key, request) if key in self.objects else error(404, "NoSuchKey")

    def list(self, query):
        if "uploads" in query:
            rows = (element("Upload", Key=upload.key, UploadId=name, Initiated=iso_time(upload.began))
                    for name, upload in self.uploads.items())
            return Response(200, element("ListMultipartUploadsResult", "".join(rows)))
        if "list-type" not in query:
            return error(501, "NotImplemented")
        sizes, marker = self.page(query["prefix"], query.get("continuation-token", ""))
        rows = "".join(element("Contents", Key=key, Size=size, LastModified=iso_time()) for key, size in sizes.items())
        return Response(200, element("ListBucketResult", rows, IsTruncated="true" if marker else "false",
                                     NextContinuationToken=marker))

    def multipart(self, key, request):
        name = request.query.get("uploadId", uuid.uuid4().hex)
        if "uploads" in request.query:
            self.uploads[name] = Upload(key, time.time(), {})
            return Response(200, element("InitiateMultipartUploadResult", UploadId=name))
        if name not in self.uploads:
            return error(404, "NoSuchUpload")
        if request.method == "PUT":
            etag = uuid.uuid4().hex
            self.uploads[name].parts[request.query["partNumber"], etag] = request.body
            return Response(200, "", {"ETag": etag})
        parts = self.uploads.pop(name).parts
        if request.method == "DELETE":
            return Response(204)
        self.store(key, b"".join(parts[part] for part in re.findall(r"(\d+)</PartNumber><ETag>(\w+)", request.body.decode())))
        return Response(200, element("CompleteMultipartUploadResult", ETag=self.objects[key][1]))
