load("//tests/cluster:defs.bzl", "torc_python_test")

# `rebalance --by load` and `--by size`. The number is that of the largest tenant's keys.
[
    torc_python_test(
        name = name,
        size = size,
        script = "tenants.py",
        with_cluster = True,
        args = [
            keys,
            "long_timeouts",  # The test is not about elections, and a busy machine would cause some.
        ],
        tags = tags,
    )
    for name, keys, size, tags in [
        ("tenants_test", "600", "medium", []),
        ("tenants_long_test", "40000", "large", ["long"]),
    ]
]
