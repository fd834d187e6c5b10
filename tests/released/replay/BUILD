load("@rules_cc//cc:defs.bzl", "cc_binary")

cc_binary(
    name = "replay",
    testonly = True,
    srcs = [
        "contents.c",
        "contents.h",
        "replay.c",
    ],
    deps = [
        "//lib/access",
        "//lib/base",
        "//lib/wire:op",
        "//ring/cluster",
        "//shard/machine",
        "//shard/move",
        "//shard/node",
        "//shard/placement",
        "//shard/snapshot",
        "//shard/store/driver:directory",
        "//shard/store/driver:rocks",
        "//shard/store/log",
        "//tests/sim/store:sim_kv",
    ],
)

filegroup(
    name = "files",
    testonly = True,
    srcs = glob(["*.txt"]) + [
        "replay_test.py",
        ":replay",
    ],
    visibility = ["//tests/released:__pkg__"],
)

# Most of its time goes into unpacking. So without --long the tests of //tests/released replay each archive that they have unpacked.
sh_test(
    name = "replay_test",
    size = "large",
    srcs = ["replay_test.py"],
    args = [
        "$(location :replay)",
        "$(locations //tests/released:archives)",
    ],
    data = [
        ":files",
        ":replay",
        "//tests/released:archives",
        "//tests/released:released.py",
    ],
    tags = [
        "harness",
        "long",
    ],
)
