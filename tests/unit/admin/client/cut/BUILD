load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "budget_test",
    deps = ["//admin/client/cut:instant"],
)

torc_unit_test(
    name = "instant_test",
    deps = [
        "//admin/client/cut:instant",
        "//ring",
        "//tests/lib:round_steps",
        "//tests/lib:trio_map",
    ],
)

torc_unit_test(
    name = "unix_time_test",
    deps = ["//admin/client/cut:reader"],
)

torc_unit_test(
    name = "walk_test",
    deps = [
        "//admin/data/backup",
        "//admin/client/cut:reader",
        "//lib/collection",
        "//ring",
        "//shard/machine",
        "//tests/lib:scratch",
        "//tests/lib:trio_map",
        "//tests/lib:trio_txn",
        "//tests/sim/store:sim_kv",
    ],
)
