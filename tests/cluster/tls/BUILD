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
        "//monitor:alerts.yml",
        "//tests/cluster/by_hand:libnames.so",
        "//tests/cluster/by_hand:processes.py",
        "//tests/cluster/monitor:watched.py",
    ],
    tags = ["process"],
)

[
    sh_test(
        name = name,
        size = "medium",
        srcs = ["dev_secure.py"],
        args = args,
        data = CLUSTER_BINARIES + ["//tests/cluster/by_hand:processes.py"],
        tags = ["process"] + tags,
    )
    for name, args, tags in [
        ("dev_secure_test", [], []),
        ("dev_secure_nodes_test", ["nodes"], ["long"]),
    ]
]
