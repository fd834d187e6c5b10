load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_cluster_test")

# Deletes keys from the state of a stopped node.
cc_binary(
    name = "lose_keys",
    testonly = True,
    srcs = ["lose_keys.c"],
    visibility = ["//tests/cluster/inspect/monitor:__pkg__"],
    deps = [
        "//lib/base",
        "//shard/store/driver:rocks",
        "//shard/store/state:kv",
    ],
)

torc_cluster_test(
    name = "holes_test",
    srcs = ["//tests/cluster/router/transactions:main.c"],
    args = [
        "$(location holes.py)",
        "$(location :lose_keys)",
    ],
    data = [
        "holes.py",
        ":lose_keys",
        "//tests/cluster/router/transactions:running.py",
    ],
)
