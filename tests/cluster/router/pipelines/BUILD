load("//tests/cluster:defs.bzl", "torc_cluster_test", "torc_python_test")

torc_cluster_test(
    name = "closed_client_test",
)

torc_cluster_test(
    name = "whole_pipeline_test",
    tags = ["long"],
)

torc_cluster_test(
    name = "large_pipeline_test",
    tags = ["long"],
    deps = ["//lib/base:jansson"],
)

torc_python_test(
    name = "order_test",
    script = "order.py",
    with_cluster = True,
)

torc_python_test(
    name = "rounds_test",
    script = "rounds.py",
)
