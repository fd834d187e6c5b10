load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Replicas and leaders that are placed by bytes and load. No case measures a time.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = ["weights.py"],
        args = [case],
        data = CLUSTER_BINARIES + [
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
            "//tests/cluster/shard/disk:libsmall_disk.so",
        ],
        tags = ["process"] + tags,
    )
    for name, case, tags in [
        ("weights_test", "nodes_are_weighed", []),
        ("repair_test", "a_repair_minds_the_disks", ["long"]),
        ("drain_test", "a_drain_and_an_add_mind_the_disks", ["long"]),
    ]
]
