"""A cluster whose routers have a cluster port. Router N has the places 200 + N and, for that port, 210 + N."""

import subprocess

import redis
from redis.cluster import ClusterNode, RedisCluster

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

ROUTERS = 0, 1, 2
PASSWORD = "secret"


class Cluster(processes.Cluster):
    def __init__(self):
        super().__init__()
        self.settings["memory"] = self.router_settings["memory"] = "512MiB"
        self.settings["insecure"] = True  # It stores users without keys.
        self.options = {"socket_timeout": 60, "decode_responses": True}
        self.listen = "resp.listen"

    def host(self, router):
        return f"{self.net}.{210 + router}"

    def master_host(self, router):
        return f"{self.net}.{200 + router}"

    def use_tls(self):
        """Call it before `begin`."""
        names = ",".join(f"IP:{host(router)}" for router in ROUTERS for host in (self.host, self.master_host))
        for name, more in ("ca", []), ("router", ["-CA", "ca.crt", "-CAkey", "ca.key"]):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc",
                            "-subj", f"/CN={name}", "-days", "100", "-keyout", f"{name}.key", "-out", f"{name}.crt",
                            "-addext", f"subjectAltName={names}", *more], cwd=self.dir, check=True, capture_output=True)
        self.listen = "resp.tls_listen"
        self.router_settings.update({"resp.listen": "", "tls-cert-file": str(self.dir / "router.crt"),
                                     "tls-key-file": str(self.dir / "router.key"), "tls-auth-clients": "no"})
        self.options.update(ssl=True, ssl_ca_certs=str(self.dir / "ca.crt"), ssl_check_hostname=True)

    def use_password(self):
        self.ordinary(0).execute_command("ACL", "SETUSER", "default", f">{PASSWORD}")
        for router in ROUTERS:
            wait_until(lambda router=router: not answers(self.ordinary(router)), "the router asks for the password")
        self.options["password"] = PASSWORD

    def use_receipts(self):
        self.admin("config", "set", "pop_receipts=on", expect=0)
        for router in ROUTERS:
            client = self.ordinary(router)
            wait_until(lambda client=client: client.config_get("pop_receipts") == {"pop_receipts": "true"},
                       "the router has the setting")

    def begin(self, nodes=3):
        self.create(nodes)
        for router in ROUTERS[1:]:
            self.wait_listed(*ROUTERS[:router])
            self.start_numbered(router)
        self.wait_listed(*ROUTERS)

    def start_router(self, seeds, stderr=None):
        self.start_numbered(0)

    def start_numbered(self, router):
        settings = {"cluster": self.id, "seeds": self.addresses(), "id": f"r{router}", **self.router_settings,
                    self.listen: f"{self.master_host(router)}:{self.port}",
                    "resp.cluster_listen": f"{self.host(router)}:{self.port}"}
        self.launch(f"router{router}", processes.ROUTER, settings, None)

    def client(self):
        return self.ordinary(0)

    def ordinary(self, router):
        return redis.Redis(self.master_host(router), self.port, **self.options)

    def direct(self, router, **options):
        """Returns a client of one cluster port, which leaves replies as they are."""
        client = redis.Redis(self.host(router), self.port, **{**self.options, **options})
        client.response_callbacks.clear()
        return client

    def cluster_client(self):
        return RedisCluster(startup_nodes=[ClusterNode(self.host(router), self.port) for router in ROUTERS],
                            **self.options)

    def listed(self, router):
        """Returns the live routers that this one names, oldest first."""
        try:
            lines = self.direct(router).execute_command("CLUSTER", "NODES").splitlines()
        except redis.RedisError:
            return []
        return [int(line.split()[1].split(":")[0].split(".")[3]) - 210 for line in lines if "fail" not in line]

    def wait_listed(self, *routers):
        """Waits until these routers name just each other, in one order, and returns that order."""
        lists = []

        def agree():
            lists[:] = [self.listed(router) for router in routers]
            return sorted(lists[0]) == sorted(routers) and all(other == lists[0] for other in lists)
        wait_until(agree, f"the routers {routers} name each other")
        return lists[0]


def answers(client):
    try:
        return bool(client.ping())
    except redis.RedisError:
        return False
