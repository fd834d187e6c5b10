load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

filegroup(
    name = "three_routers",
    testonly = True,
    srcs = CLUSTER_BINARIES + [
        "three_routers.py",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    visibility = ["//tests/compat/clients/routers:__pkg__"],
)

[
    sh_test(
        name = name + "_test",
        size = "large",
        srcs = ["cluster_port.py"],
        args = cases,
        data = [":three_routers"],
        tags = ["process"] + tags,
    )
    for name, cases, tags in [
        ("clients", ["clients_survive_a_router"], []),
        ("users", ["users_and_tls_hold"], ["long"]),
        ("outages", ["routers_without_voters_or_nodes"], ["long"]),
        ("scans", ["no_scan_misses_a_key_while_routers_restart"], ["long"]),
    ]
]

[
    sh_test(
        name = name + "_test",
        size = "large",
        srcs = ["receipts.py"],
        args = cases,
        data = [":three_routers"],
        tags = ["process"] + tags,
    )
    for name, cases, tags in [
        ("receipts", ["elements_outlive_their_router"], []),
        ("receipts_long", ["a_paused_router_loses_nothing", "a_backup_has_the_receipts", "busy_workers_lose_nothing"], ["long"]),
    ]
]
