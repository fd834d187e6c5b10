load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

exports_files(
    ["secured.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)

sh_test(
    name = "tls_test",
    size = "medium",
    srcs = ["tls.py"],
    data = CLUSTER_BINARIES + [
        "secured.py",
        "//packaging:alerts.yml",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
        "//tests/cluster/inspect/monitor:watched.py",
    ],
    tags = ["process"],
)

[
    sh_test(
        name = name,
        size = "medium",
        srcs = ["dev_secure.py"],
        args = args,
        data = CLUSTER_BINARIES + ["//tests/cluster/shard/by_hand:processes.py"],
        tags = ["process"] + tags,
    )
    for name, args, tags in [
        ("dev_secure_test", [], []),
        ("dev_secure_nodes_test", ["nodes"], ["long"]),
    ]
]
