load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "delete_by_pattern_test",
)
