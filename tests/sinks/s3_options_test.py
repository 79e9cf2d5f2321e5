# SPDX-License-Identifier: Apache-2.0
"""Goal: each option of snapshot_s3 takes effect, in requests that are signed correctly.

Method: the conformance kit against a mock bucket that verifies them. Credential services are mocks on loopback.
"""

import json
import time
import unittest
import urllib.parse

from common_options import CommonOptions
from kit_case import LARGE, SMALL, KitCase
from mock_s3 import MockS3, Upload
from mock_service import MockService, Response
from mock_store import element

ROLE_KEYS = {"AccessKeyId": "role", "SecretAccessKey": "HIDE-role", "Token": "HIDE/session+token="}


class S3Options(CommonOptions, KitCase):
    plugin = "snapshot_s3"

    def setUp(self):
        super().setUp()
        self.store = self.enterContext(MockS3())
        self.options.update(endpoint=self.store.url, bucket="chronik")
        self.environment.update(AWS_ACCESS_KEY_ID=self.store.access_key, AWS_SECRET_ACCESS_KEY=self.store.secret_key)

    def require_role(self):
        self.store.access_key, self.store.secret_key, self.store.session_token = ROLE_KEYS.values()

    def expect_on_new_objects(self, headers, **options):
        self.store.requests.clear()
        self.passes(f"{SMALL}:{LARGE}", **options)
        found = [{name: request.headers.get(name) for name in headers} for request in self.store.requests
                 if request.method in ("PUT", "POST") and "uploadId" not in request.query]
        self.assertEqual(found, [headers, headers])

    def use_google(self, *tokens):
        self.store.token = "HIDE-valid"
        service = self.token_service(*tokens, expires_in=3599)
        self.options.update(credentials="google_identity", google_metadata_endpoint=service.url)
        return service

    def test_encryption(self):
        name = "x-amz-server-side-encryption"
        self.expect_on_new_objects({name: "AES256"}, encryption="aes256")
        self.expect_on_new_objects({name: "aws:kms", f"{name}-aws-kms-key-id": "alias/archive"},
                                   encryption="kms", kms_key_id="alias/archive")

    def test_region(self):
        self.store.region = "eu-west-1"
        self.fails("SignatureDoesNotMatch")
        self.passes(region="eu-west-1")

    def test_bucket_with_an_underscore(self):
        self.store.root = "/shop_archive/"
        self.passes(bucket="shop_archive")

    def test_addressing(self):
        self.store.root, port = "/", self.store.server_port
        self.passes(addressing="host", endpoint=f"http://localhost:{port}")  # libcurl resolves *.localhost by itself
        self.assertEqual({request.headers["host"] for request in self.store.requests}, {f"chronik.localhost:{port}"})

    def test_redirect_hosts(self):
        with MockService(lambda request: Response(307, "", {"Location": self.store.url + request.path})) as front:
            self.fails("rejected", endpoint=front.url)
            self.passes(endpoint=front.url, redirect_hosts=self.store.authority)

    def test_abandoned_after(self):
        for name, hours in (("young", 1), ("old", 3)):
            self.store.uploads[name] = Upload("c/partitions/2/chunk-1-1-7", time.time() - hours * 3600, {})
        self.passes(abandoned_after="2h", threads=1)
        self.assertEqual(list(self.store.uploads), ["young"])

    def test_keys_in_other_variables(self):
        self.require_role()
        self.environment.update(ROLE_KEYS)
        self.passes(access_key_env="AccessKeyId", secret_key_env="SecretAccessKey", session_token_env="Token")

    def test_keys_in_a_file(self):
        self.require_role()
        text = "[ops]\naws_access_key_id={}\naws_secret_access_key={}\naws_session_token={}\n".format(*ROLE_KEYS.values())
        self.passes(credentials="file", credentials_file=self.file(text), profile="ops")

    def test_web_identity(self):
        self.require_role()
        with MockService(lambda _: Response(200, element("Credentials", SessionToken=ROLE_KEYS["Token"], **ROLE_KEYS))) as sts:
            self.passes(credentials="web_identity", sts_endpoint=sts.url, web_identity_token_file=self.file("HIDE-jwt"),
                        role_arn="arn:role", role_session_name="one")
        form = dict(urllib.parse.parse_qsl(sts.requests[0].body.decode()))
        self.assertEqual((form["RoleArn"], form["RoleSessionName"], form["WebIdentityToken"]), ("arn:role", "one", "HIDE-jwt"))

    def test_container_and_instance_role(self):
        self.require_role()
        self.environment["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/role"
        with MockService(lambda got: Response(200, json.dumps(ROLE_KEYS) if got.path.endswith("/role") else "role")) as agent:
            self.passes(credentials="container", container_endpoint=agent.url)
            self.passes(credentials="instance_role", instance_metadata_endpoint=agent.url)

    def test_google_identity(self):
        service = self.use_google("HIDE-revoked", "HIDE-valid")
        self.passes(threads=1)
        self.assertEqual([(request.path, request.headers["metadata-flavor"]) for request in service.requests],
                         [("/computeMetadata/v1/instance/service-accounts/default/token", "Google")] * 3,
                         "one fetch for each of the kit's two instances, and one for the revoked token")
        key = "projects/p/locations/eu/keyRings/r/cryptoKeys/k"
        self.expect_on_new_objects({"x-goog-encryption-kms-key-name": key}, encryption="kms", kms_key_id=key)

    def test_a_rejected_google_token_is_named(self):
        service = self.use_google("HIDE-revoked")
        self.fails("the access token of google_identity is invalid or has expired, try 2")
        service.intercept = lambda _: Response(403)
        self.fails("Google metadata server: HTTP 403")

    def test_options_that_google_identity_cannot_honour(self):
        self.use_google("HIDE-valid")
        self.is_rejected('checksum: "crc32c"', checksum="crc32c")
        self.is_rejected('encryption: "aes256"', encryption="aes256")
        self.is_rejected("needs kms_key_id", encryption="kms")
        self.is_rejected('region: "auto"', region="auto")
        self.is_rejected("must be https", endpoint="http://storage.invalid")
        self.is_rejected("google_metadata_endpoint: applies only to", credentials="environment")


if __name__ == "__main__":
    unittest.main()
