load("//tests:defs.bzl", "torc_unit_test")
load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_unit_test(
    name = "place_test",
    deps = [
        "//admin/client",
        "//tests/lib:mock_cluster",
    ],
)

torc_cluster_test(
    name = "shard_test",
    tags = ["long"],  # tests/cluster/grow also adds shards under load.
    deps = [
        "//admin/client",
        "//base:jansson",
        "//tests/cluster/lib:workload",
        "//wire:proto",
    ],
)

torc_cluster_test(
    name = "removal_test",
    deps = [
        "//base:jansson",
        "//tests/cluster/lib:workload",
    ],
)
