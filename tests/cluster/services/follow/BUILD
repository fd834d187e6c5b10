load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

DATA = CLUSTER_BINARIES + [
    "following.py",
    "//tests/cluster/shard/by_hand:libnames.so",
    "//tests/cluster/shard/by_hand:processes.py",
    "//tests/cluster/router/payloads:samples.py",
    "//tests/cluster/data/redis_files:servers.py",
    "//tests/cluster/router/users:talk.py",
]

exports_files(
    ["following.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)

cc_binary(
    name = "commands",
    testonly = True,
    srcs = ["commands.c"],
    deps = [
        "//lib/base",
        "//router/dispatch",
        "//tests/cluster/lib:grammar",
    ],
)

# `import --follow` under random writes and kills, with Debian's Redis.
sh_test(
    name = "faults_test",
    size = "medium",
    srcs = ["faults.py"],
    data = DATA + [":commands"],
    tags = ["process"],
)

# The same for longer, and also with the servers that TORC_REDIS_SERVERS names.
sh_test(
    name = "faults_long_test",
    size = "large",
    srcs = ["faults.py"],
    data = DATA + [":commands"],
    env = {"TORC_FOLLOW_KILLS": "40"},
    tags = [
        "long",
        "process",
    ],
)

sh_test(
    name = "stops_test",
    size = "medium",
    srcs = ["stops.py"],
    args = ["with_debians_redis"],
    data = DATA,
    tags = ["process"],
)

sh_test(
    name = "recovery_test",
    size = "medium",
    srcs = ["stops.py"],
    args = ["after_a_recovery"],
    data = DATA,
    tags = [
        "long",
        "process",
    ],
)

[
    sh_test(
        name = name,
        size = "medium",
        srcs = ["failovers.py"],
        args = [case],
        data = DATA,
        tags = ["process"] + tags,
    )
    for name, case, tags in [
        ("pause_test", "with_a_pause", []),
        ("failover_test", "after_a_failover", ["long"]),
    ]
]
