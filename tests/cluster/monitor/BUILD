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
        "//admin/init",
        "//base",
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
                "//docs:run/metrics.md",
                "//tests/cluster/by_hand:libnames.so",
                "//tests/cluster/by_hand:processes.py",
            ],
            [],
        ),
        (
            "copies",
            CLUSTER_BINARIES + [
                ":old_init",
                "//monitor:alerts.yml",
                "//tests/cluster/by_hand:libnames.so",
                "//tests/cluster/by_hand:processes.py",
                "//tests/cluster/holes:lose_keys",
            ],
            [],
        ),
        (
            "rules",
            [
                "//docs:run/alerts.md",
                "//monitor:alerts.yml",
                "//tests/cluster/by_hand:processes.py",
            ],
            [],
        ),
        (
            "alerts",
            CLUSTER_BINARIES + [
                "//monitor:alerts.yml",
                "//monitor:dashboard.json",
                "//tests/cluster/by_hand:libnames.so",
                "//tests/cluster/by_hand:processes.py",
                "//tests/cluster/clocks:libwrong_clock.so",
                "//tests/cluster/disk:libsmall_disk.so",
                "//tests/cluster/repair:libslow_disk.so",
            ],
            [],
        ),
    ]
]
