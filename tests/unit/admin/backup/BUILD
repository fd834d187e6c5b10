load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "archive_test",
    data = ["//tests/released:backups"],
    deps = [
        "//acl",
        "//admin/backup:archive",
        "//collection",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "extract_test",
    srcs = [
        "extract_keys_test.c",
        "extract_test.c",
    ],
    deps = [
        "//admin/backup",
        "//collection",
        "//ring",
        "//shard/machine",
        "//tests/lib:scratch",
        "//tests/lib:trio_map",
        "//tests/lib:trio_txn",
    ],
)

torc_unit_test(
    name = "parts_test",
    deps = [
        "//admin/backup",
        "//collection",
    ],
)

torc_unit_test(
    name = "spool_test",
    deps = [
        "//admin/backup",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "spread_test",
    deps = [
        "//admin/backup",
        "//ring",
    ],
)

torc_unit_test(
    name = "metrics_test",
    deps = [
        "//admin/backup",
        "//net:key",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "rotation_test",
    deps = [
        "//admin/backup",
        "//admin/cli",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "users_test",
    deps = [
        "//admin/backup",
        "//cluster:map",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "ledger_test",
    deps = ["//admin/backup"],
)

torc_unit_test(
    name = "archive_bucket_test",
    deps = [
        "//admin/backup:archive",
        "//tests/lib:scratch",
    ],
)
