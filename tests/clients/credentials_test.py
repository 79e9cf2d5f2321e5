# SPDX-License-Identifier: Apache-2.0
"""Goal: credential files work as people save them, and a credential that is revoked gets nothing more. (B3)

Method: real brokers. Each form of a file is given to each of its users, and each revocation meets a waiting Fetch.
"""

import contextlib
import http.server
import shutil
import subprocess
import threading
import unittest

from chronik_process import BUILD, free_ports, wait_until
from clients.security_test import PASSWORD, TOPIC_DENIED, NodeTest, bearer, is_closed, produce, topic_error
from cluster.node_security_test import SECRET, HttpsBroker, SecurityTest, configure, run_to_end
from cluster_nodes import Cluster, await_healthy, ctl
from secure_nodes import READ, TOPIC, Authority, SecureNode, allow, authenticate, connect, login, openssl, set_password

BOM = b"\xef\xbb\xbf"
COMMENT = "# Ansible managed\n"
SECRET_FORMS = {
    "comment": lambda text: f"{COMMENT}{text}\n".encode(),
    "blank lines": lambda text: f"\n{text}\n\n".encode(),
    "Notepad": lambda text: BOM + f"{text}\r\n".encode(),
}
# From the certificate, its issuer and its key to the contents of tls_cert_file and tls_key_file.
KEY_FORMS = {
    "reversed chain": lambda own, issuer, key: (issuer + own, key),
    "joined by cat": lambda own, issuer, key: (BOM + key.strip() + own.strip() + BOM + issuer.replace(b"\n", b"\r\n"),) * 2,
    "unknown block": lambda own, issuer, key: (b"-----BEGIN NOTE-----\nYWJj\n-----END NOTE-----\n" + own + issuer, key),
    "DER key": lambda own, issuer, key: (own + issuer, openssl("pkey", "-outform", "der", data=key)),
    "encrypted key": lambda own, issuer, key: (own + issuer, openssl("pkey", "-aes256", "-passout", "pass:planted", data=key)),
    "PKCS#12": lambda own, issuer, key: (openssl("pkcs12", "-export", "-passout", "pass:planted", data=key + own + issuer),) * 2,
}


def chronikctl(*arguments, data=b""):
    return subprocess.run([BUILD / "bin/chronikctl", "--timeout", "50", *arguments], input=data, capture_output=True, check=False)


def listener(name, address, **fields):
    return ";".join([f"{name}@{address}", *(f"{key}={value}" for key, value in fields.items())])


def fetch(topic, wait_ms):
    return {"replica_id": -1, "max_wait_ms": wait_ms, "min_bytes": 1, "max_bytes": 1 << 20,
            "topics": [{"topic": topic, "partitions": [{"partition_max_bytes": 1 << 20}]}]}


def revocation_list(authority, *certificates):
    config, index = authority.directory / "ca.cnf", authority.directory / "index"
    index.write_text("")
    config.write_text(f"[ca]\ndefault_ca = own\n[own]\ndatabase = {index}\ndefault_md = sha256\ndefault_crl_days = 1\n")
    command = ("ca", "-config", config, "-cert", authority.cert, "-keyfile", authority.key)
    for certificate in certificates:
        openssl(*command, "-revoke", certificate)
    return openssl(*command, "-gencrl")


class Files(SecurityTest):
    def saved_as(self, form):
        self.authority = Authority(self.files)
        issuer = Authority(self.files, "issuer", self.authority)
        cert, key = issuer.issue("own")
        for path, content in zip((cert, key), form(cert.read_bytes(), issuer.cert.read_bytes(), key.read_bytes()), strict=True):
            path.write_bytes(content)
        return {"tls_cert_file": cert, "tls_key_file": key, "tls_key_password_file": self.write("pass", f"{COMMENT}planted\n")}

    def check_client(self, address, properties):
        for command in ("topic", "group"):  # librdkafka, and chronikctl's own requests
            result = chronikctl("--bootstrap", address, "--client-config", self.write("client", properties), command, "list")
            self.assertEqual(result.returncode, 0, result.stderr)

    def test_keys_of_listeners_http_and_chronikctl(self):
        for name, form in KEY_FORMS.items():
            files, address = self.saved_as(form), f"127.0.0.1:{free_ports(1)[0]}"
            broker = HttpsBroker(self.authority.cert)
            configure(broker, "metrics_exporter", **files)
            broker.env["CHRONIK_BROKER_LISTENERS"] = listener("SSL", address, tls_ca_file=self.authority.cert, **files)
            with self.subTest(name), broker:
                self.check_client(address, f"security.protocol=SSL\nssl.ca.location={self.authority.cert}\n"
                                           f"ssl.certificate.location={files['tls_cert_file']}\n"
                                           f"ssl.key.location={files['tls_key_file']}\nssl.key.password=planted\n")
                await_healthy([broker])
                hello = subprocess.run(["openssl", "s_client", "-connect", address], input=b"", capture_output=True, check=False)
                self.assertRegex(hello.stdout, b"Acceptable client certificate CA names\nCN ?= ?ca")

    def test_keys_and_revocation_between_nodes(self):
        files = self.saved_as(KEY_FORMS["PKCS#12"])
        cert, key = self.authority.issue("revoked")
        trust = {"tls": "required", "tls_ca_file": self.authority.cert,
                 "tls_crl_file": self.write("crl", revocation_list(self.authority, cert).decode())}
        cluster = Cluster(2)
        for node in cluster.nodes.values():
            configure(node, "transport", **trust, **files)
        with cluster:
            newcomer = cluster.nodes[cluster.add_node()]
            configure(newcomer, "transport", **trust, tls_cert_file=cert, tls_key_file=key)
            newcomer.launch()
            cluster.nodes[1].await_log("certificate revoked")

    def test_passwords_and_the_properties_of_java(self):
        with SecureNode() as node:
            store = self.files / "trust.p12"
            openssl("pkcs12", "-export", "-nokeys", "-in", node.authority.cert, "-passout", "pass:changeit", "-out", store)
            wide = chronikctl("--data-dir", node.data_dir, "user", "create", "wide", "--password-stdin",
                              data=PASSWORD.encode("utf-16"))
            self.assertEqual((wide.returncode, b"save it as UTF-8" in wide.stderr), (2, True))
            for user, form in SECRET_FORMS.items():
                made = chronikctl("--data-dir", node.data_dir, "user", "create", user, "--password-stdin", data=form(PASSWORD))
                self.assertEqual((made.returncode, made.stderr), (0, b""))
                self.check_client(node.address_of("SASL_SSL"), f"""\ufeff! of the shop
                    security.protocol: SASL_SSL
                    sasl.mechanism = SCRAM-SHA-512
                    sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\
                        username="{user}" \\
                        password='{PASSWORD}';
                    ssl.truststore.location={store}
                    ssl.truststore.password=changeit
                    ssl.truststore.type=PKCS12
                    acks=all""")

    def test_every_form_of_a_cluster_secret_is_the_same_key_and_a_comment_is_none(self):
        cluster = Cluster(len(SECRET_FORMS))
        for node, (name, form) in zip(cluster.nodes.values(), SECRET_FORMS.items(), strict=True):
            (self.files / name).write_bytes(form(SECRET))
            configure(node, "transport", tls="required", secret_file=self.files / name)
        with cluster:
            await_healthy(cluster.nodes.values())
            stranger = cluster.nodes[cluster.add_node()]
            configure(stranger, "transport", tls="required", secret_file=self.write("guess", COMMENT))
            stranger.launch()
            cluster.nodes[1].await_log("the same secret in its secret_file")
            self.assertIn("like a comment", stranger.log)

    def test_the_check_names_each_file_that_stops_the_start(self):
        locked = self.saved_as(KEY_FORMS["encrypted key"]) | {"tls_key_password_file": ""}
        absent, short, nodes = self.files / "absent", self.write("short", "abc\ndef\n"), {"tls": "required"}
        keyless = self.files / "keyless.p12"
        damaged = self.write("damaged", self.authority.cert.read_text().replace("\nMI", "\n!!"))
        openssl("pkcs12", "-export", "-nokeys", "-in", self.authority.cert, "-passout", "pass:planted", "-out", keyless)
        unlocked = locked | {"tls_key_password_file": self.write("right", "planted\n")}
        wide = self.files / "wide"
        wide.write_text(f"{SECRET}\r\n", encoding="utf-16")  # as Windows PowerShell saves it
        cluster = Cluster(1)
        self.addCleanup(cluster.__exit__, None, None, None)
        for section, options, words in (("transport", nodes | {"secret_file": wide}, "save it as UTF-8"),
                                        ("metrics_exporter", {"password_file": wide}, "save it as UTF-8"),
                                        ("transport", nodes | {"secret_file": absent}, "No such file"),
                                        ("transport", nodes | {"secret_file": short}, "at least 16 bytes"),
                                        ("transport", nodes | locked | {"tls_ca_file": self.authority.cert}, "no password"),
                                        ("metrics_exporter", locked, "no password"),
                                        ("metrics_exporter", unlocked | {"tls_key_file": keyless}, "no private key"),
                                        ("metrics_exporter", unlocked | {"tls_cert_file": damaged}, "a PEM block is damaged"),
                                        ("metrics_exporter", {"password_file": short}, "one line")):
            configure(cluster.nodes[1], section, **options)
            for arguments in ([], ["--check-config"]):
                self.assertIn(words, run_to_end(cluster.nodes[1], *arguments).stdout)
            configure(cluster.nodes[1], section)


class GuardedKeys(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.headers["User-Agent"] and self.headers["Authorization"] == "Bearer planted" else 403)
        self.end_headers()
        self.wfile.write(self.server.jwks.encode())

    def log_message(self, *_):
        pass


class Revocation(unittest.TestCase):
    def setUp(self):
        self.keys = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), GuardedKeys))
        threading.Thread(target=self.keys.serve_forever, daemon=True).start()
        self.addCleanup(self.keys.shutdown)
        node = self.node = SecureNode(more='refresh_interval = "1s"')
        self.keys.jwks, self.crl, self.sasl = node.provider.jwks(), node.root / "crl", node.address_of("SASL_PLAINTEXT")
        self.crl.write_bytes(revocation_list(node.authority))
        (node.root / "token").write_text("planted\n")
        tls = listener("SSL", node.address_of("SSL"), tls_cert_file=node.cert, tls_key_file=node.key,
                       tls_ca_file=node.authority.cert, tls_crl_file=self.crl)
        node.env |= {"CHRONIK_SECURITY_OAUTH_JWKS_URL": f"http://127.0.0.1:{self.keys.server_port}/", "no_proxy": "*",
                     "CHRONIK_SECURITY_OAUTH_BEARER_TOKEN_FILE": str(node.root / "token"),
                     "CHRONIK_BROKER_LISTENERS": f"{tls},SASL_PLAINTEXT@{self.sasl}"}
        self.enterContext(node)
        self.assertEqual(ctl(node, "topic", "create", "t").returncode, 0)

    @contextlib.contextmanager
    def revoking(self, open_connection, reason):
        waiting, idle = open_connection(), open_connection()
        wait_until(lambda: waiting.ask("Fetch", 11, **fetch("t", 0))["responses"][0]["partitions"][0]["error_code"] == 0,
                   20, "a leader")
        waiting.send("Fetch", 11, fetch("t", 300000))
        yield
        self.assertEqual(produce({"bootstrap.servers": self.node.address}, "t", [b"later"]), [])
        self.assertIsNone(waiting.receive("Fetch", 11))
        self.assertTrue(is_closed(idle))
        wait_until(lambda: any(reason in event["detail"] for event in self.node.audit()), 10, "the refusal is audited")

    def test_a_user_that_is_deleted_and_created_again(self):
        admin = self.enterContext(contextlib.closing(connect(self.node.address)))
        set_password(admin, "shop", "leaked")
        with self.revoking(lambda: login(self.sasl, "shop", "leaked"), "User:shop was deleted"):
            self.assertEqual(ctl(self.node, "user", "delete", "shop").returncode, 0)
            set_password(admin, "shop", "fresh")
        self.assertRaises(AssertionError, login, self.sasl, "shop", "leaked")

    def test_the_last_key_is_withdrawn(self):
        def with_token():
            connection = connect(self.sasl)
            authenticate(connection, "OAUTHBEARER", bearer(self.node.provider.token("shop")))
            return connection
        with self.revoking(with_token, "was withdrawn"):
            self.keys.jwks = '{"keys": []}'
            self.node.await_log("no signing key")
        self.assertTrue(is_closed(with_token()))

    def test_a_certificate_on_a_list(self):
        def with_certificate(certificate):
            return connect(self.node.address_of("SSL"), self.node.authority, certificate)
        leaked, other = self.node.authority.issue("leaked"), with_certificate(self.node.authority.issue("other"))
        with self.revoking(lambda: with_certificate(leaked), "was revoked"):
            (self.node.root / "new").write_bytes(revocation_list(self.node.authority, leaked[0]))
            shutil.move(self.node.root / "new", self.crl)
            self.node.await_log("the TLS files were read again")
        self.assertTrue(is_closed(with_certificate(leaked)))
        self.assertFalse(is_closed(other))


class Rules(NodeTest):
    AUTHORIZATION, SECURITY = True, "allow_everyone_if_no_acl_found = true"

    def test_only_a_resource_without_acls_is_open(self):
        self.create("open")
        self.create("payroll")
        allow(self.admin, "User:hr", READ, TOPIC, "payroll")
        connection = self.login()
        self.assertEqual([topic_error(connection, topic) for topic in ("open", "payroll")], [0, TOPIC_DENIED])

    def test_a_rule_that_cannot_match_draws_a_warning_and_is_refused_if_it_denies(self):
        for warned, principal, *topic in ((False, "User:a", "pay", "--prefixed"), (True, "User:a", "*", "--prefixed"),
                                          (True, "User:a", "pay*"), (True, "User:a", "x y"), (True, "user:a", "pay"),
                                          (True, "User:app-*", "pay"), (True, "User:a", "pay", "--host", "example.org"),
                                          (False, "User:CN=*.example.org", "pay")):
            rest = (principal, "--operation", "read", "--topic", *topic)
            result = ctl(self.node, "acl", "create", "--allow-principal", *rest)
            self.assertEqual((result.returncode, "warning" in result.stderr), (0, warned), rest)
            result = ctl(self.node, "acl", "create", "--deny-principal", *rest)
            self.assertEqual((result.returncode, "would have no effect" in result.stderr), (2 * warned, warned), rest)

    def test_a_refused_mechanism_is_audited(self):
        self.open("SASL_PLAINTEXT").ask("SaslHandshake", 1, mechanism="GSSAPI")
        self.await_audit(request="SaslHandshake", detail="the SASL mechanism 'GSSAPI' is not enabled")


if __name__ == "__main__":
    unittest.main()
