load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

exports_files(
    ["workload.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)

WATCHERS = [
    "//packaging:alerts.yml",
    "//packaging:dashboard.json",
    "//tests/cluster/services/console:browser.py",
]

[
    sh_test(
        name = name,
        size = "large" if tags else "medium",
        srcs = [script],
        args = cases,
        data = CLUSTER_BINARIES + data + [
            "recorded.py",
            "workload.py",
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
            "//tests/cluster/shard/clocks:libwrong_clock.so",
            "//tests/cluster/inspect/events:faults.py",
            "//tests/cluster/inspect/events:libfailing_calls.so",
            "//tests/cluster/inspect/monitor:watched.py",
        ],
        tags = ["process"] + tags,
    )
    for name, script, cases, data, tags in [
        ("kills_test", "kills.py", ["in_a_directory"], ["//tests/cluster/data/objects:servers"], []),
        ("kills_long_test", "kills.py", ["in_seaweedfs"], ["//tests/cluster/data/objects:servers"], ["long"]),
        ("absence_test", "absence.py", [], ["//tests/cluster/shard/disk:libsmall_disk.so"], []),
        ("watching_test", "watching.py", [], WATCHERS, []),
        ("manual_test", "manual.py", [], ["//:README.md", "//docs:packaged"], []),
    ]
]
