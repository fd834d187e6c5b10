load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

exports_files(
    ["watched.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)

cc_binary(
    name = "old_init",
    testonly = True,
    srcs = ["old_init.c"],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/install/init",
        "//lib/base",
    ],
)

[
    sh_test(
        name = name + "_test",
        size = "medium",
        srcs = [name + ".py"],
        data = ["watched.py"] + data,
        tags = ["process"] + tags,
    )
    for name, data, tags in [
        (
            "endpoint",
            CLUSTER_BINARIES + [
                "//docs:reference/metrics.md",
                "//tests/cluster/shard/by_hand:libnames.so",
                "//tests/cluster/shard/by_hand:processes.py",
            ],
            [],
        ),
        (
            "copies",
            CLUSTER_BINARIES + [
                ":old_init",
                "//packaging:alerts.yml",
                "//tests/cluster/shard/by_hand:libnames.so",
                "//tests/cluster/shard/by_hand:processes.py",
                "//tests/cluster/shard/holes:lose_keys",
            ],
            [],
        ),
        (
            "rules",
            [
                "//docs:reference/alerts.md",
                "//packaging:alerts.yml",
                "//tests/cluster/shard/by_hand:processes.py",
            ],
            [],
        ),
        (
            "alerts",
            CLUSTER_BINARIES + [
                "//packaging:alerts.yml",
                "//packaging:dashboard.json",
                "//tests/cluster/shard/by_hand:libnames.so",
                "//tests/cluster/shard/by_hand:processes.py",
                "//tests/cluster/shard/clocks:libwrong_clock.so",
                "//tests/cluster/shard/disk:libsmall_disk.so",
                "//tests/cluster/change/repair:libslow_disk.so",
            ],
            [],
        ),
    ]
]
