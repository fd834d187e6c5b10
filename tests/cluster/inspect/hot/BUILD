load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "hot_test",
    srcs = ["//tests/cluster/router/transactions:main.c"],
    args = ["$(location hot.py)"],
    data = [
        "hot.py",
        "//tests/cluster/router/transactions:running.py",
    ],
)
