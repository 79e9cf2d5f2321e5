# SPDX-License-Identifier: Apache-2.0
"""Goal: snapshot_azure keeps the sink's contract, with each kind of credential, on a server that others wrote.

Method: the conformance kit against Azurite. It verifies the claims of an access token, which a mock issues.
"""

import json
import time
import unittest

from azure_signatures import ACCOUNT, ACCOUNT_KEY, CONTAINER, container_sas
from azurite import Azurite
from kit_case import LARGE, SMALL, KitCase
from secure_nodes import Authority, base64url


def access_token(seconds_left):
    now = int(time.time())
    claims = {"aud": "https://storage.azure.com", "iss": "https://sts.windows.net/tenant/", "iat": now - 7200,
              "nbf": now - 7200, "exp": now + seconds_left}
    return ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256", "typ": "JWT"}, claims)) + ".HIDE"


class OnAzurite(KitCase):
    plugin = "snapshot_azure"

    def start(self, authority=None):
        self.options.update(endpoint=self.enterContext(Azurite(authority)).url, account=ACCOUNT, container=CONTAINER)

    def test_the_whole_kit_with_a_shared_key(self):
        self.start()
        self.fails("for the shared key in credentials_file", credentials_file=self.file("HIDEHIDE"))
        self.options.update(credentials_file=self.file(ACCOUNT_KEY))
        self.fails("ContainerNotFound", container="other")
        self.passes(LARGE, checksum="none", encryption_scope="team", prefix="eu/")
        self.passes("*", part_bytes="5MiB")

    def test_sas(self):
        self.start()
        self.options.update(credentials="sas")
        self.passes(f"{SMALL}:{LARGE}", credentials_file=self.file(container_sas()))
        self.fails("which expired at 2020", credentials_file=self.file(container_sas("2020-01-01T00:00:00Z")))
        self.fails("AuthorizationPermissionMismatch for the SAS", credentials_file=self.file(container_sas(permissions="rl")))

    def test_identities(self):
        authority = Authority(self.root)
        self.start(authority)
        self.options.update(ca_file=authority.cert, client_id="client")
        renewed, expired = self.token_service(access_token(-3600), access_token(3600)), self.token_service(access_token(-3600))
        self.passes(LARGE, credentials="workload_identity", authority_host=renewed.url, tenant_id="tenant",
                    federated_token_file=self.file("HIDE-jwt"))
        self.passes(credentials="managed_identity", instance_metadata_endpoint=renewed.url)
        self.fails("the access token of managed_identity", credentials="managed_identity", instance_metadata_endpoint=expired.url)


if __name__ == "__main__":
    unittest.main()
