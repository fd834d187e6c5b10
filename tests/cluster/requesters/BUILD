load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "requesters_test",
    deps = [
        "//admin/client",
        "//base:descriptors",
        "//base:zmq",
        "//tests/cluster/lib:seeds",
        "//wire:body",
        "//wire:envelope",
    ],
)
