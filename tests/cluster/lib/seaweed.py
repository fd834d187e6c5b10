"""Starts and kills SeaweedFS, an S3 server, on loopback. ./dev gets it from conda-forge (tools/lib.sh).

    with Seaweed(directory) as store:   # Has the bucket store.bucket.
        subprocess.run([...], env=store.environment(os.environ))
        store.kill()
        store.start()                   # With the same objects, at the same address.
"""

from __future__ import annotations

import json
import os
import ssl
import subprocess
import sys
import time
import urllib.request
from collections.abc import Mapping
from pathlib import Path

from tests.cluster.lib import signing
from tests.cluster.lib.ports import free_ports

PROGRAM = Path(__file__).resolve().parents[3] / "tools/build/unpacked-seaweedfs/bin/weed"
SERVICES = [f"{name}.port{grpc}" for name in ("master", "volume", "filer", "s3") for grpc in ("", ".grpc")]


def skip_if_missing() -> None:
    if not PROGRAM.exists():
        print("SKIPPED: torc was not tested with SeaweedFS; ./dev deps says how to get that server")
        sys.exit(0)


class Seaweed:
    bucket = "torc-test"

    def __init__(self, directory: Path, tls: bool = False) -> None:
        skip_if_missing()
        self.dir, self.tls = Path(directory) / "seaweed", tls
        self.dir.mkdir()
        self.ports = {name: port for port, name in enumerate(SERVICES, free_ports(len(SERVICES)))}
        self.endpoint = f"{'https' if tls else 'http'}://127.0.0.1:{self.ports['s3.port']}"
        self.process: subprocess.Popen[bytes] | None = None
        user = {"name": "test", "actions": ["Admin", "Read", "Write", "List"],
                "credentials": [{"accessKey": signing.KEY_ID, "secretKey": signing.SECRET}]}
        (self.dir / "users.json").write_text(json.dumps({"identities": [user]}))
        if tls:
            subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out "
                           "cert.pem -subj /CN=test -addext subjectAltName=IP:127.0.0.1".split(),
                           cwd=self.dir, check=True, capture_output=True)

    def environment(self, others: Mapping[str, str]) -> dict[str, str]:
        bundle = {"AWS_CA_BUNDLE": str(self.dir / "cert.pem")} if self.tls else {}
        return {**signing.environment(others, self.endpoint), **bundle}

    def request(self, method: str, path: str, body: bytes = b"") -> bytes:
        context = ssl.create_default_context(cafile=self.dir / "cert.pem") if self.tls else None
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=context))
        headers = signing.headers_of(method, self.endpoint.split("/")[2], path, body)
        with opener.open(urllib.request.Request(self.endpoint + path, body or None, headers, method=method), None,
                         20) as got:
            return bytes(got.read())

    def start(self) -> None:
        """Returns when the bucket takes writes."""
        words = [str(PROGRAM), "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
                 "-master.peers=none", "-master.volumeSizeLimitMB=256", "-volume.max=40", "-volume.minFreeSpace=10MiB",
                 "-filer", "-filer.localSocket=filer.sock", "-s3", "-s3.localSocket=s3.sock", "-s3.config=users.json",
                 "-s3.port.iceberg=0", *(f"-{name}={port}" for name, port in self.ports.items())]
        words += ["-s3.cert.file=cert.pem", "-s3.key.file=key.pem"] if self.tls else []
        with open(self.dir.parent / "seaweed.log", "ab") as log:
            self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *words], cwd=self.dir, stdout=log,
                                            stderr=log,
                                            env={"PATH": os.defpath, "HOME": str(self.dir), "GOMEMLIMIT": "512MiB"})
        deadline = time.monotonic() + 120
        while True:
            try:
                if self.bucket.encode() not in self.request("GET", "/"):
                    self.request("PUT", f"/{self.bucket}")
                self.request("PUT", f"/{self.bucket}/.ready", b"x" * 5000)
                return
            except OSError as error:
                assert self.process.poll() is None and time.monotonic() < deadline, f"SeaweedFS does not start: {error}"
                time.sleep(0.2)

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        self.process = None
        for port in self.ports.values():  # No option moves the sockets of gRPC.
            for path in Path("/tmp").glob(f"seaweedfs-*-{port}.sock"):
                path.unlink()

    def __enter__(self) -> Seaweed:
        try:
            self.start()
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *error: object) -> None:
        self.kill()
