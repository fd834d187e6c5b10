load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "archive_test",
    data = ["//tests/released:backups"],
    deps = [
        "//admin/data/backup:archive",
        "//lib/collection",
        "//router/acl",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "extract_keys_test",
    deps = ["//admin/data/backup"],
)

torc_unit_test(
    name = "parts_test",
    deps = [
        "//admin/data/backup",
        "//lib/collection",
    ],
)

torc_unit_test(
    name = "receipts_test",
    deps = [
        "//admin/data/backup",
        "//lib/collection",
        "//router/transaction",
    ],
)

torc_unit_test(
    name = "spool_test",
    deps = [
        "//admin/data/backup",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "spread_test",
    deps = [
        "//admin/data/backup",
        "//ring",
    ],
)

torc_unit_test(
    name = "metrics_test",
    deps = [
        "//admin/data/backup",
        "//lib/net:key",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "rotation_test",
    deps = [
        "//admin/cli",
        "//admin/data/backup",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "users_test",
    deps = [
        "//admin/data/backup",
        "//ring/cluster:map",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "ledger_test",
    deps = ["//admin/data/backup"],
)

torc_unit_test(
    name = "archive_bucket_test",
    deps = [
        "//admin/data/backup:archive",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "settings_test",
    srcs = [
        "archive_settings_test.c",
        "settings_copy_test.c",
        "settings_test.c",
    ],
    deps = [
        "//admin/cli",
        "//admin/data/backup",
        "//admin/data/backup:archive",
    ],
)
