load("//tests/cluster:defs.bzl", "torc_python_test")

# Tests beside conda-forge's Redis 8.8 and Valkey 9.1. The servers are no inputs, so the tag `external` keeps Bazel from
# caching that a test was skipped.

[
    torc_python_test(
        name = server + "_test",
        script = "differential.py",
        args = [
            "$(location //tests/cluster:differential_test)",
            server,
        ],
        data = ["//tests/cluster:differential_test"],
        tags = ["external"],
    )
    for server in [
        "redis8",
        "valkey9",
    ]
]

torc_python_test(
    name = "names_test",
    size = "small",
    script = "names.py",
    data = [
        "//docs:reference/commands.md",
        "//router/settings:list.h",
    ],
    tags = [
        "external",
        "quick",
    ],
)
