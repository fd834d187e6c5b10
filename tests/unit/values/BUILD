load("//tests:defs.bzl", "torc_unit_test")

# Split values on a state machine with the stores of a node in front of its disk.
torc_unit_test(
    name = "values_test",
    deps = [
        "//ring",
        "//shard/machine",
        "//store/state:cache",
        "//store/state:kv",
        "//tests/lib:machine_fixture",
        "//tests/sim/store:sim_kv",
        "//wire:op",
    ],
)

torc_unit_test(
    name = "window_test",
    deps = [
        "//router/courier",
        "//tests/lib:counting",
        "//tests/lib:simple_map",
        "//wire:body",
        "//wire:op",
        "//wire:proto",
    ],
)
