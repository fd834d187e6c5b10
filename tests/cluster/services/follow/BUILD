load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_python_test")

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
torc_python_test(
    name = "faults_test",
    script = "faults.py",
    data = [":commands"],
    tags = ["long"],
)

# The same for longer, and also with the servers that TORC_REDIS_SERVERS names.
torc_python_test(
    name = "faults_long_test",
    size = "large",
    script = "faults.py",
    data = [":commands"],
    env = {"TORC_FOLLOW_KILLS": "40"},
    tags = ["long"],
)

torc_python_test(
    name = "stops_test",
    script = "stops.py",
    args = ["with_debians_redis"],
)

torc_python_test(
    name = "stall_test",
    script = "stops.py",
    args = ["with_a_stalled_node"],
    tags = ["long"],
)

torc_python_test(
    name = "recovery_test",
    script = "stops.py",
    args = ["after_a_recovery"],
    tags = ["long"],
)

[
    torc_python_test(
        name = name,
        script = "failovers.py",
        args = [case],
        tags = tags,
    )
    for name, case, tags in [
        ("pause_test", "with_a_pause", []),
        ("failover_test", "after_a_failover", ["long"]),
    ]
]

# Imports without PSYNC.
torc_python_test(
    name = "scan_test",
    script = "scans.py",
    args = [
        "with_dump_7",
        "hidden_counts",
    ],
)

# All cases, and the first three also with the servers that TORC_REDIS_SERVERS names.
torc_python_test(
    name = "scan_long_test",
    size = "large",
    script = "scans.py",
    tags = ["long"],
)

# Each script also runs with the servers that TORC_REDIS_SERVERS names.
[
    torc_python_test(
        name = name + "_test",
        size = "large",
        script = name + ".py",
        tags = ["long"],
    )
    for name in [
        "coincidences",
        "exceptions",
        "primaries",
    ]
]

# An application moves from a Redis Cluster, and then works through a rolling restart of the routers.
torc_python_test(
    name = "application_test",
    size = "large",
    script = "application.py",
    tags = ["long"],
)

exports_files(
    ["redis_cluster.py"],
    visibility = ["//tests/released/positions:__pkg__"],
)
