load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "table_test",
    deps = ["//admin/inspect/txn"],
)

torc_unit_test(
    name = "ask_test",
    deps = [
        "//admin/inspect/txn",
        "//tests/unit/admin:mock",
    ],
)
