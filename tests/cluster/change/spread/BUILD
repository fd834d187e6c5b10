load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Six nodes on loopback whose settings name hosts and zones. No case measures a time.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = ["spread.py"],
        args = cases,
        data = CLUSTER_BINARIES + [
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = ["process"] + tags,
    )
    for name, cases, tags in [
        ("labels_test", ["labels_change"], []),
        ("machines_test", ["a_machine_is_replaced", "a_host_returns_node_by_node", "a_preferred_zone_fails"], ["long"]),
    ]
]
