load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Tests beside conda-forge's Redis 8.8 and Valkey 9.1. The servers are no inputs, so the tag `external` keeps Bazel from
# caching that a test was skipped.

[
    sh_test(
        name = server + "_test",
        size = "medium",
        srcs = ["differential.py"],
        args = [
            "$(location //tests/cluster:differential_test)",
            server,
        ],
        data = CLUSTER_BINARIES + [
            "servers.py",
            "//tests/cluster:differential_test",
        ],
        tags = [
            "external",
            "process",
        ],
    )
    for server in [
        "redis8",
        "valkey9",
    ]
]

sh_test(
    name = "names_test",
    size = "small",
    srcs = ["names.py"],
    data = [
        "servers.py",
        "//docs:reference/commands.md",
        "//router/settings:list.h",
    ],
    tags = [
        "external",
        "process",
        "quick",
    ],
)
