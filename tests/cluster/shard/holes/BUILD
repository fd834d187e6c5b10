load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_python_test")

# Deletes keys from the state of a stopped node.
cc_binary(
    name = "lose_keys",
    testonly = True,
    srcs = ["lose_keys.c"],
    visibility = [
        "//tests/cluster/change/upgrade:__pkg__",
        "//tests/cluster/inspect/monitor:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//shard/store/driver:rocks",
        "//shard/store/state:kv",
    ],
)

torc_python_test(
    name = "holes_test",
    script = "holes.py",
    with_cluster = True,
    args = [
        "$(location :lose_keys)",
    ],
    data = [":lose_keys"],
)
