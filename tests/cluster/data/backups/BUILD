load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# `backup --keep` with its metric and alerts.
sh_test(
    name = "keep_test",
    size = "medium",
    srcs = ["keep.py"],
    data = CLUSTER_BINARIES + [
        "//packaging:alerts.yml",
        "//tests/cluster/inspect/monitor:watched.py",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
        "//tests/cluster/shard/clocks:libwrong_clock.so",
    ],
    tags = ["process"],
)

# The commands of docs/reference/old-versions.md, as a reader types them.
sh_test(
    name = "copying_test",
    size = "large",
    srcs = ["copying.py"],
    data = CLUSTER_BINARIES + [
        "//docs:packaged",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
        "//tests/released:c16b9f9.tar.xz",
        "//tests/released:released.py",
    ],
    tags = [
        "long",
        "process",
    ],
)

# Collections through moves, a rebuild, a backup and restores.
sh_test(
    name = "collections_test",
    size = "large",
    srcs = ["kept_collections.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
        "//tests/released:backups",
    ],
    tags = [
        "long",
        "process",
    ],
)

# `restore --missing` beside a running application.
sh_test(
    name = "missing_test",
    size = "medium",
    srcs = ["missing.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
        "//tests/cluster/shard/clocks:libwrong_clock.so",
        "//tests/released:backups",
    ],
    tags = ["process"],
)

# Cuts in a series, over the same connections.
sh_test(
    name = "series_test",
    size = "medium",
    srcs = ["series.py"],
    data = CLUSTER_BINARIES + [
        "//benchmarks/cuts:series",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = [
        "long",
        "process",
    ],
)
