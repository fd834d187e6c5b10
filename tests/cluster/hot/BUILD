load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "hot_test",
    srcs = ["//tests/cluster/transactions:main.c"],
    args = ["$(location hot.py)"],
    data = [
        "hot.py",
        "//tests/cluster/transactions:running.py",
    ],
)
