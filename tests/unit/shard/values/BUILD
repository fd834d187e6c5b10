load("//tests:defs.bzl", "torc_unit_test")

# Split values on a state machine with the stores of a node in front of its disk.
torc_unit_test(
    name = "values_test",
    deps = [
        "//lib/wire:op",
        "//ring",
        "//shard/machine",
        "//shard/store/state:cache",
        "//shard/store/state:kv",
        "//tests/lib:machine_fixture",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "window_test",
    deps = [
        "//lib/wire:body",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//router/courier",
        "//tests/lib:counting",
        "//tests/lib:simple_map",
    ],
)
