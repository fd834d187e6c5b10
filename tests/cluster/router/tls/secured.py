"""A cluster whose router has a TLS port, with certificates that the program openssl makes."""

import socket
import ssl
import subprocess

import redis

from tests.cluster.lib import watched
from tests.cluster.lib.waiting import wait_until

P256 = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]


class Cluster(watched.Cluster):
    def __init__(self):
        super().__init__()
        self.tls = (f"{self.net}.201", self.port)
        self.issue("ca")
        self.issue("router", "ca")
        self.router_settings = {
            "resp.tls_listen": f"{self.tls[0]}:{self.port}",
            "tls-cert-file": str(self.dir / "router.crt"),
            "tls-key-file": str(self.dir / "router.key"),
            "tls-ca-cert-file": str(self.dir / "ca.crt"),
            "tls-auth-clients": "no",
        }

    def openssl(self, *words):
        subprocess.run(["openssl", *words], cwd=self.dir, check=True, capture_output=True)

    def issue(self, name, authority=None, days=100, key=P256):
        """Writes NAME.key and NAME.crt, one after the other. Every certificate can sign others."""
        words = ["req", "-x509", *key, "-noenc", "-subj", f"/CN={name}", "-days", str(days)]
        words += ["-keyout", f"{name}.key", "-out", f"{name}.crt", "-addext", f"subjectAltName=IP:{self.tls[0]}"]
        self.openssl(*words, *(["-CA", f"{authority}.crt", "-CAkey", f"{authority}.key"] if authority else []))

    def start_alone(self, **settings):
        """Starts a router without nodes."""
        self.router_settings.update(settings)
        self.start_router([self.at(1)])
        wait_until(lambda: self.listens(201), "the router listens")

    def connect(self, name=None, version=ssl.TLSVersion.TLSv1_3, receive_buffer=None, source="127.0.0.1"):
        """Returns a TLS socket, on which an end without TLS's notice is an error. `name`: its certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.dir / "ca.crt")
        context.maximum_version = version
        context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
        if name:
            context.load_cert_chain(self.dir / f"{name}.crt", self.dir / f"{name}.key")
        plain = socket.socket()
        plain.settimeout(60)
        if receive_buffer:
            plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
        plain.bind((source, 0))
        plain.connect(self.tls)
        return context.wrap_socket(plain, server_hostname=self.tls[0], suppress_ragged_eofs=False)

    def tls_client(self):
        return redis.Redis(*self.tls, ssl=True, ssl_ca_certs=str(self.dir / "ca.crt"), socket_timeout=60)

    def metric(self, name):
        return watched.scrape(self.http("router"))[name]
