load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_cluster_test")

# Deletes keys from the state of a stopped node.
cc_binary(
    name = "lose_keys",
    testonly = True,
    srcs = ["lose_keys.c"],
    visibility = ["//tests/cluster/monitor:__pkg__"],
    deps = [
        "//base",
        "//store/state:kv",
        "//store/driver:rocks",
    ],
)

torc_cluster_test(
    name = "holes_test",
    srcs = ["//tests/cluster/transactions:main.c"],
    args = [
        "$(location holes.py)",
        "$(location :lose_keys)",
    ],
    data = [
        "holes.py",
        ":lose_keys",
        "//tests/cluster/transactions:running.py",
    ],
)
