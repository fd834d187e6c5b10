load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "hot_test",
    deps = [
        "//lib/wire:op",
        "//ring",
        "//shard/node/hot",
        "//tests/lib:counting",
    ],
)
