# SPDX-License-Identifier: Apache-2.0
"""Goal: links and chronikctl log in to Amazon MSK with IAM, under the identity that is configured and no other. (B31)

Method: a relay verifies tokens as MSK does. The environment points every credential service at a mock on loopback.
"""

import os
import pathlib
import subprocess
import tempfile
import unittest
import unittest.mock

from mock_aws import AGENT_TOKEN, EXTERNAL_ID, REGION, WEB_TOKEN, IamListener, credential_services, secret_of

from chronik_process import BUILD, Chronikd, deadline_for
from cluster_nodes import read_all
from link_probe import CallError, Probe
from links import SMALL, LinkTest, create, send
from sinks.mock_service import Response
from source_relay import Relay

PACKAGE = "software.amazon.msk.auth.iam"
OWN_MECHANISM = f"""sasl.mechanism = AWS_MSK_IAM
sasl.client.callback.handler.class = {PACKAGE}.IAMClientCallbackHandler
sasl.jaas.config = {PACKAGE}.IAMLoginModule required %s;
"""
OAUTHBEARER = f"""sasl.mechanism=OAUTHBEARER
sasl.login.callback.handler.class={PACKAGE}.IAMOAuthBearerLoginCallbackHandler
sasl.client.callback.handler.class={PACKAGE}.IAMOAuthBearerLoginCallbackHandler
sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required %s;
"""
KEYS = {"AWS_ACCESS_KEY_ID": "AKIA-environment", "AWS_SECRET_ACCESS_KEY": secret_of("AKIA-environment")}
ROLE = f'awsRoleArn="arn:aws:iam::1:role/reader" awsRoleExternalId="{EXTERNAL_ID}"'


class Msk(LinkTest):
    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        cls.node = cls.enterClassContext(Chronikd(config=f'{SMALL}[broker]\nadvertised_listener = "{cls.relay.address}"\n'))
        cls.relay.target = cls.node.address
        create(cls.node.address, "t")
        send(cls.node.address, "t", [b"1"])

    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.aws, self.msk = self.enterContext(credential_services()), IamListener(self.relay)
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        environment.update(HOME=str(self.home), no_proxy="*", AWS_REGION=REGION, AWS_ENDPOINT_URL_STS=self.aws.url,
                           AWS_EC2_METADATA_SERVICE_ENDPOINT=self.aws.url + "/")
        self.enterContext(unittest.mock.patch.dict(os.environ, environment, clear=True))
        self.file = self.home / "msk.properties"
        self.configure()
        self.web_identity = {"AWS_WEB_IDENTITY_TOKEN_FILE": self.write("web", WEB_TOKEN),
                             "AWS_ROLE_ARN": "arn:aws:iam::1:role/pod"}
        self.container = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": self.aws.url + "/v1/credentials",
                          "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": self.write("agent", AGENT_TOKEN)}

    def write(self, name, text):
        (self.home / name).parent.mkdir(exist_ok=True)
        (self.home / name).write_text(text + "\n")
        return str(self.home / name)

    def write_profiles(self, *names):
        self.write(".aws/credentials", "".join(f"[{name}]\naws_access_key_id = AKIA-{name}\n"
                                               f"aws_secret_access_key = {secret_of(f'AKIA-{name}')}\n" for name in names))

    def configure(self, options="", form=OWN_MECHANISM, more=""):
        self.file.write_text(f"security.protocol=SASL_PLAINTEXT\n{form % options}{more}")

    def identity(self, **variables):
        with unittest.mock.patch.dict(os.environ, variables), Probe(self.relay.address, self.file) as probe:
            probe.describe()
        return self.msk.logins.pop()

    def fails(self, cause, **variables):
        with self.assertRaises(CallError) as caught:
            self.identity(**variables)
        self.assertIn(cause, str(caught.exception))
        self.assertNotIn("planted", str(caught.exception))

    def test_the_first_source_that_is_configured_is_used(self):
        self.assertEqual(self.identity(), "ASIA-instance")
        self.assertEqual(self.identity(**self.container), "ASIA-container")
        self.write_profiles("default", "other")
        self.assertEqual(self.identity(**self.container), "AKIA-default")
        self.assertEqual(self.identity(AWS_PROFILE="other"), "AKIA-other")
        self.assertEqual(self.identity(**self.web_identity), "ASIA-web-as-pod-chronik")
        self.assertEqual(self.identity(**self.web_identity, AWS_ROLE_SESSION_NAME="one"), "ASIA-web-as-pod-one")
        self.assertEqual(self.identity(**self.web_identity, **KEYS), "AKIA-environment")
        for form in (OWN_MECHANISM, OAUTHBEARER):
            self.configure('awsProfileName="other" awsDebugCreds=true awsMaxRetries="7" awsAddDefaultProviders=true', form)
            self.assertEqual(self.identity(**KEYS), "AKIA-other")

    def test_a_role_is_assumed(self):
        self.configure(ROLE)
        self.assertEqual(self.identity(), "ASIA-ASIA-instance-as-reader-chronik")
        self.assertIn(f"/{REGION}/sts/", self.aws.requests[-1].headers["authorization"])
        self.configure(f'{ROLE} awsRoleSessionName="link" awsStsRegion="us-west-2"')
        self.assertEqual(self.identity(**KEYS), "ASIA-AKIA-environment-as-reader-link")
        self.assertIn("/us-west-2/sts/", self.aws.requests[-1].headers["authorization"])

    def test_a_source_that_fails_is_named_and_leads_to_no_other(self):
        self.write_profiles("other")
        self.write("web", "planted-old")
        self.write("agent", "planted-old")
        self.fails("AssumeRoleWithWebIdentity: HTTP status 403, AccessDenied", **self.web_identity)
        self.fails("container agent: HTTP status 401, InvalidToken", **self.container)
        self.fails("has no aws_access_key_id and aws_secret_access_key in [sso]", AWS_PROFILE="sso")
        self.fails("must be set together", AWS_ACCESS_KEY_ID="AKIA-half")
        self.fails("AWS_EC2_METADATA_DISABLED is true", AWS_EC2_METADATA_DISABLED="true")
        self.fails("failed: Access denied", **KEYS | {"AWS_SECRET_ACCESS_KEY": "planted-wrong"})
        self.configure('awsRoleArn="arn:aws:iam::1:role/reader"')
        self.fails("AssumeRole for arn:aws:iam::1:role/reader: HTTP status 403, AccessDenied", **KEYS)
        self.assertEqual([request for request in self.aws.requests if request.path.startswith("/latest")], [])

    def test_settings_that_cannot_work_are_rejected(self):
        self.fails("needs a region", AWS_REGION="")
        self.fails("'eu west' is not a region", AWS_REGION="eu west")
        for options, more, cause in (("awsRoleAccessKeyId=a", "", "the option awsRoleAccessKeyId"),
                                     ("awsRoleSessionName=link", "", "no effect without awsRoleArn"),
                                     ("", "sasl.oauthbearer.token.endpoint.url=file:///token", "choose one"),
                                     ("", "sasl.oauthbearer.scope=read", "no effect without a token endpoint")):
            self.configure(options, more=more)
            self.fails(cause)
        self.assertEqual(self.aws.requests, [])

    def test_the_nodes_identity_goes_only_to_an_address_in_the_file(self):
        with Probe(self.relay.address, self.file, "remote") as probe:
            self.assertRaisesRegex(CallError, "bootstrap.servers=", probe.describe)
            self.assertEqual((self.aws.requests, self.msk.logins), ([], []))
            self.configure(more=f"bootstrap.servers={self.relay.address}")
            self.assertIn("topic t", probe.describe())

    def test_a_changed_principal_costs_only_the_connection(self):
        self.write_profiles("before", "after")
        self.msk.session_lifetime_ms = 1
        self.configure("awsProfileName=before")
        with Probe(self.relay.address, self.file) as probe:
            probe.describe()
            self.configure("awsProfileName=after")
            self.assertRaisesRegex(CallError, "Cannot change principals", probe.describe)
            self.assertIn("topic t", probe.describe())
        self.assertEqual(self.msk.logins[-1], "AKIA-after")

    def test_a_throttled_service_is_left_alone(self):
        self.aws.intercept = lambda _: Response(429, "", {"Retry-After": 300})
        with Probe(self.relay.address, self.file) as probe:
            for _ in range(5):
                self.assertRaisesRegex(CallError, "HTTP status 429", probe.describe)
        self.assertEqual(len(self.aws.requests), 1)

    def test_a_link_is_promoted_with_one_token_for_all_of_its_sessions(self):
        with Chronikd(config=SMALL, env=self.container) as target:
            self.link(target, "create", "--source", self.relay.address, "--source-config", self.file, "--topics", "t")
            self.link(target, "promote", "--wait")
            self.assertEqual(read_all(target.address, "t"), [b"1"])
            self.assertNotIn("planted", target.log)
        self.assertGreater(len(self.msk.logins), 2)
        self.assertEqual(len(self.aws.requests), 1)

    def test_a_command_that_uses_librdkafka_logs_in(self):
        command = [BUILD / "bin/chronikctl", "--bootstrap", self.relay.address, "--client-config", self.file, "--timeout", "60"]
        output = subprocess.check_output([*command, "consume", "t"], text=True, timeout=deadline_for(120))
        self.assertEqual((output, set(self.msk.logins)), ("1\n", {"ASIA-instance"}))


if __name__ == "__main__":
    unittest.main(verbosity=2)
