# SPDX-License-Identifier: Apache-2.0
"""A container of Azure Blob Storage that verifies shared keys, shared access signatures and access tokens."""

import collections
import email.utils
import time
from xml.etree import ElementTree

from azure_signatures import CONTAINER, sas_signature, shared_key_authorization
from mock_service import Response
from mock_store import MockStore, element, error


def listing(sizes, marker):
    now = email.utils.formatdate(usegmt=True)
    rows = (element("Blob", element("Properties", **{"Last-Modified": now, "Content-Length": size}), Name=name)
            for name, size in sizes.items())
    return Response(200, '\ufeff<?xml version="1.0"?>' + element("EnumerationResults", Blobs="".join(rows), NextMarker=marker))


class MockAzure(MockStore):
    def __init__(self):
        self.blocks = collections.defaultdict(dict)  # by the blob's name, then by id
        super().__init__()

    def reject(self, request):
        method, path, query, headers, _ = request
        if "sig" in query:
            if query["sig"] != sas_signature(query["se"], query["sp"]) or query["se"] < time.strftime("%F"):
                return error(403, "AuthenticationFailed", f"rejected: {query['sig']}")
        elif not self.token and headers.get("authorization") != shared_key_authorization(method, path, query, headers):
            return error(403, "AuthenticationFailed")
        return None if path.split("/")[1] == CONTAINER else error(404, "ContainerNotFound")

    def execute(self, request):
        name = request.path.removeprefix(f"/{CONTAINER}/")
        if request.query.get("comp") == "list":
            prefix = request.query.get("prefix", "")
            if "marker" not in request.query:
                return listing({prefix + "folder": 0}, "+")  # a hierarchical namespace lists folders as empty blobs
            return listing(*self.page(prefix, request.query["marker"]))
        if request.method == "PUT":
            return self.write(name, request)
        if name not in self.objects:
            return error(404, "BlobNotFound")
        if request.method == "GET":
            return self.read(name, request)
        del self.objects[name]
        self.blocks.pop(name, None)
        return Response(202)

    def write(self, name, request):
        blocks = self.blocks[name]
        if request.query.get("comp") == "block":
            if any(len(other) != len(request.query["blockid"]) for other in blocks):
                return error(400, "InvalidBlobOrBlock")
            blocks[request.query["blockid"]] = request.body
        elif request.query.get("comp") == "blocklist":
            ids = [entry.text for entry in ElementTree.fromstring(request.body).iter("Latest")]
            if not blocks.keys() >= set(ids):
                return error(400, "InvalidBlockList")
            self.blocks[name] = {block: blocks[block] for block in ids}
            self.store(name, b"".join(blocks[block] for block in ids))
        elif request.headers.get("x-ms-blob-type") == "BlockBlob":
            blocks.clear()
            self.store(name, request.body)
        else:
            return error(400, "MissingRequiredHeader")
        return Response(201)
