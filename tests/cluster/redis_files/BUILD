load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

DATA = CLUSTER_BINARIES + [
    "servers.py",
    "//tests/cluster/by_hand:libnames.so",
    "//tests/cluster/by_hand:processes.py",
    "//tests/cluster/payloads:samples.py",
    "//tests/cluster/users:talk.py",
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
        "//tests/cluster/clocks:libwrong_clock.so",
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
        "//tests/cluster/follow:__pkg__",
        "//tests/cluster/functions:__pkg__",
        "//tests/cluster/moving_in:__pkg__",
        "//tests/cluster/new_keys:__pkg__",
        "//tests/cluster/streams:__pkg__",
        "//tests/cluster/values:__pkg__",
    ],
)
