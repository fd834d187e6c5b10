load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "requesters_test",
    tags = ["long"],
    deps = [
        "//admin/client",
        "//lib/base:descriptors",
        "//lib/base:zmq",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//tests/cluster/lib:seeds",
    ],
)
