load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests/cluster:defs.bzl", "torc_cluster_test")

# A cluster that is made by hand, with `format` and `init`, as on several machines.
cc_library(
    name = "operator",
    testonly = True,
    srcs = ["operator.c"],
    hdrs = ["operator.h"],
    deps = [
        "//base",
        "//tests/cluster/lib:cluster",
        "//tests/lib:scratch",
    ],
)

torc_cluster_test(
    name = "init_test",
    alone = False,
    deps = [":operator"],
)

torc_cluster_test(
    name = "limits_test",
    alone = False,
    deps = [":operator"],
)

torc_cluster_test(
    name = "lost_node_test",
    alone = False,
    deps = [":operator"],
)

torc_cluster_test(
    name = "protocols_test",
    alone = False,
    deps = [":operator"],
)

torc_cluster_test(
    name = "renew_test",
    alone = False,
    deps = [
        ":operator",
        "//admin/client",
        "//admin/init",
        "//wire:proto",
    ],
)

torc_cluster_test(
    name = "two_clusters_test",
    alone = False,
    deps = [":operator"],
)
