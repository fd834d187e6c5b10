load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "hot_test",
    deps = [
        "//ring",
        "//shard/node/hot",
        "//tests/lib:counting",
        "//wire:op",
    ],
)
