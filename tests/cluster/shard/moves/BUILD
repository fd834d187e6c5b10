load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "moves_test",
    deps = [
        "//admin/client",
        "//router/libtorc/driver:torc",
        "//tests/cluster/lib:seeds",
    ],
)

torc_cluster_test(
    name = "large_test",
    srcs = ["//tests/cluster/router/transactions:main.c"],
    args = [
        "$(location large.py)",
        "long_timeouts",  # A new leader would begin the copy again, with the written keys in its snapshot.
    ],
    data = [
        "large.py",
        "//tests/cluster/router/transactions:running.py",
    ],
)
