load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "moves_test",
    deps = [
        "//admin/client",
        "//router/libtorc/driver:torc",
        "//tests/cluster/lib:seeds",
    ],
)
