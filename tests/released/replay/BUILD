load("@rules_cc//cc:defs.bzl", "cc_binary")

cc_binary(
    name = "replay",
    testonly = True,
    srcs = ["replay.c"],
    deps = [
        "//lib/access",
        "//lib/base",
        "//ring/cluster",
        "//shard/node",
        "//shard/placement",
        "//shard/snapshot",
        "//shard/store/driver:directory",
        "//shard/store/driver:rocks",
        "//shard/store/log",
        "//tests/sim/store:sim_kv",
    ],
)

sh_test(
    name = "replay_test",
    size = "large",
    srcs = ["replay_test.py"],
    args = [
        "$(location :replay)",
        "$(locations //tests/released:archives)",
    ],
    data = glob(["*.txt"]) + [
        ":replay",
        "//tests/released:archives",
        "//tests/released:released.py",
    ],
    tags = [
        "harness",
        "slow",
    ],
)
