load("//tests/cluster:defs.bzl", "torc_cluster_test")

# Files of running nodes are damaged or taken away.
torc_cluster_test(
    name = "rebuild_test",
    alone = False,
    deps = ["//base:jansson"],
)

torc_cluster_test(
    name = "gone_test",
    alone = False,
    deps = ["//base:jansson"],
)
