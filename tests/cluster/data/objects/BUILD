load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests:defs.bzl", "torc_program_test")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# S3 servers for tests: SeaweedFS, and a mock that fails on demand.
filegroup(
    name = "servers",
    srcs = [
        "mock_s3.py",
        "seaweed.py",
        "signing.py",
    ],
    visibility = ["//tests:__subpackages__"],
)

# Alone it checks memory and a directory. The tests below run it against both servers.
torc_program_test(
    name = "contract_test",
    size = "small",
    tags = ["unit"],
    deps = [
        "//admin/data/objects",
        "//admin/data/objects:open",
        "//lib/base:thread",
        "//tests/lib:scratch",
    ],
)

cc_binary(
    name = "calls",
    testonly = True,
    srcs = ["calls.c"],
    deps = ["//admin/data/objects:s3"],
)

sh_test(
    name = "faults_test",
    size = "medium",
    srcs = ["faults.py"],
    data = [
        ":calls",
        ":contract_test",
        ":servers",
    ],
    tags = ["process"],
)

[
    sh_test(
        name = name,
        size = "medium",
        srcs = ["backups.py"],
        args = [case],
        data = CLUSTER_BINARIES + [
            ":contract_test",
            ":servers",
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = ["process"] + tags,
    )
    for name, case, tags in [
        ("backups_test", "failing_server", []),
        ("seaweed_test", "real_server", []),
        ("slow_test", "slow_server", ["long"]),
    ]
]
