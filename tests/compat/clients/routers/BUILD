# Cluster and Sentinel clients while routers are killed; docs/use/clients.md has the results.
[
    sh_test(
        name = name + "_test",
        size = "enormous",
        srcs = ["routers.py"],
        args = [name],
        data = glob(["*_jobs.*"]) + [
            "//tests/compat/clients:node.sh",
            "//tests/compat/clients:node_packages",
            "//tests/cluster/router/cluster_port:three_routers",
        ],
        tags = [
            "exclusive",
            "long",
            "process",
        ],
    )
    for name in [
        "plain",
        "secure",
    ]
]
