load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "locks_test",
    deps = [
        "//shard/txn",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "participant_test",
    deps = [
        "//shard/txn",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "entry_test",
    deps = ["//shard/txn"],
)

torc_unit_test(
    name = "coordinator_test",
    deps = [
        "//shard/txn",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "voter_test",
    deps = [
        "//shard/txn",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "three_phase_test",
    deps = [
        "//shard/txn",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "protocol_test",
    deps = [
        "//shard/txn",
        "//tests/lib:counting",
    ],
)

torc_purity_test(
    name = "txn_purity_test",
    core = "//shard/txn",
)
