load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

exports_files(
    ["processes.py"],
    visibility = ["//tests:__subpackages__"],
)

# A library for LD_PRELOAD that stands in for the name server.
cc_binary(
    name = "libnames.so",
    testonly = True,
    srcs = ["names.c"],
    linkshared = True,
    visibility = ["//tests:__subpackages__"],
)

# Clusters without `torc-admin dev`, whose processes get their own addresses and standard error.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [script],
        args = cases,
        data = CLUSTER_BINARIES + [
            "processes.py",
            ":libnames.so",
        ],
        tags = ["process"] + tags,
    )
    for name, script, cases, tags in [
        ("logs_test", "logs.py", [], []),
        ("addresses_test", "addresses.py", ["all_nodes_move"], []),
        ("names_test", "addresses.py", ["names_are_exchanged"], ["long"]),
        ("addresses_long_test", "addresses.py", ["numbers_are_exchanged", "shard_serves_without_group_0"], ["long"]),
        ("advice_test", "advice.py", ["nodes_are_away", "names_do_not_resolve", "listen_takes_no_name"], []),
        ("advice_long_test", "advice.py", ["a_replaced_node_returns"], ["long"]),
    ]
]
