load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

cc_binary(
    name = "made",
    testonly = True,
    srcs = ["made.c"],
    deps = [
        "//admin/data/objects",
        "//tests/unit/admin/data/history:model",
    ],
)

# The commands that read an archive, on archives of the model: gaps, old times, damage and S3.
sh_test(
    name = "commands_test",
    size = "medium",
    srcs = ["commands.py"],
    data = [
        ":made",
        "//admin:torc-admin",
        "//tests/cluster/data/objects:servers",
    ],
    tags = ["process"],
)

# The same commands and `restore --at`, on the archive of a real recorder.
sh_test(
    name = "recorded_test",
    size = "medium",
    srcs = ["recorded.py"],
    data = CLUSTER_BINARIES + [
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
