load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "closed_client_test",
)
