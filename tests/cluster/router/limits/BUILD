load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "large_test",
    alone = True,  # Bounds the latency of PING.
    deps = ["//lib/base:jansson"],
)

torc_cluster_test(name = "descriptors_test")
