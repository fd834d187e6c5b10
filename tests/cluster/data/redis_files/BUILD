load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

DATA = CLUSTER_BINARIES + [
    "servers.py",
    "//tests/cluster/shard/by_hand:libnames.so",
    "//tests/cluster/shard/by_hand:processes.py",
    "//tests/cluster/router/payloads:samples.py",
    "//tests/cluster/router/users:talk.py",
]

# `import` and `export` with Debian's Redis.
sh_test(
    name = "import_test",
    size = "medium",
    srcs = ["there_and_back.py"],
    data = DATA,
    tags = ["process"],
)

# The expiries of hash fields in payloads, backups and files.
sh_test(
    name = "timed_fields_test",
    size = "medium",
    srcs = ["timed_fields.py"],
    data = DATA + [
        "//tests/cluster/shard/clocks:libwrong_clock.so",
        "//tests/released:backups",
    ],
    tags = ["process"],
)

# `import` and `export` with the servers that TORC_REDIS_SERVERS names.
sh_test(
    name = "newer_test",
    size = "large",
    srcs = ["newer.py"],
    data = DATA,
    tags = [
        "long",
        "process",
    ],
)

# The memory of both commands with much data, and the speed of `import` beside that of `restore`.
sh_test(
    name = "large_test",
    size = "large",
    srcs = ["large.py"],
    data = DATA,
    tags = [
        "exclusive",
        "long",
        "process",
    ],
)

exports_files(
    ["servers.py"],
    visibility = [
        "//tests/cluster/data/moving_in:__pkg__",
        "//tests/cluster/router/functions:__pkg__",
        "//tests/cluster/router/streams:__pkg__",
        "//tests/cluster/services/follow:__pkg__",
        "//tests/cluster/shard/new_keys:__pkg__",
        "//tests/cluster/shard/values:__pkg__",
    ],
)
