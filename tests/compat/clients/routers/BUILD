load("//tests/cluster:defs.bzl", "torc_python_test")

# Cluster and Sentinel clients while routers are killed; tests/compat/clients/README.md has the results.
[
    torc_python_test(
        name = name + "_test",
        size = "enormous",
        script = "routers.py",
        args = [name],
        data = glob(["*_jobs.*"]) + [
            "//tests/compat/clients:node.sh",
            "//tests/compat/clients:node_packages",
        ],
        tags = [
            "exclusive",
            "long",
        ],
    )
    for name in [
        "plain",
        "secure",
    ]
]

# Cluster clients in rolling restarts, of routers and of a real Redis Cluster.
[
    torc_python_test(
        name = name + "_test",
        size = "enormous",
        script = "restarts.py",
        args = [name],
        data = glob(["*_calls.*"]) + [
            "python_jobs.py",
            "//tests/compat/clients:node.sh",
            "//tests/compat/clients:node_packages",
        ],
        tags = [
            "exclusive",
            "long",
        ],
    )
    for name in [
        "two_masters",
        "three_masters",
        "few_keys",
    ]
]
