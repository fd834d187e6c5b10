load("//tests/cluster:defs.bzl", "torc_cluster_test")

# `rebalance --by load` and `--by size`. The number is that of the largest tenant's keys.
[
    torc_cluster_test(
        name = name,
        size = size,
        srcs = ["//tests/cluster/router/transactions:main.c"],
        args = [
            "$(location tenants.py)",
            keys,
            "long_timeouts",  # The test is not about elections, and a busy machine would cause some.
        ],
        data = [
            "tenants.py",
            "//tests/cluster/router/transactions:running.py",
        ],
        tags = tags,
    )
    for name, keys, size, tags in [
        ("tenants_test", "600", "medium", []),
        ("tenants_long_test", "40000", "large", ["long"]),
    ]
]
