load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

exports_files(
    ["workload.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)

WATCHERS = [
    "//monitor:alerts.yml",
    "//monitor:dashboard.json",
    "//tests/cluster/console:browser.py",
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
            "//tests/cluster/by_hand:libnames.so",
            "//tests/cluster/by_hand:processes.py",
            "//tests/cluster/clocks:libwrong_clock.so",
            "//tests/cluster/events:faults.py",
            "//tests/cluster/events:libfailing_calls.so",
            "//tests/cluster/monitor:watched.py",
        ],
        tags = ["process"] + tags,
    )
    for name, script, cases, data, tags in [
        ("kills_test", "kills.py", ["in_a_directory"], ["//tests/cluster/objects:servers"], []),
        ("kills_long_test", "kills.py", ["in_seaweedfs"], ["//tests/cluster/objects:servers"], ["long"]),
        ("absence_test", "absence.py", [], ["//tests/cluster/disk:libsmall_disk.so"], []),
        ("watching_test", "watching.py", [], WATCHERS, []),
        ("manual_test", "manual.py", [], ["//:README.md", "//docs:packaged"], []),
    ]
]
