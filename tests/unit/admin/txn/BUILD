load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "table_test",
    deps = ["//admin/txn"],
)

torc_unit_test(
    name = "ask_test",
    deps = [
        "//admin/txn",
        "//tests/unit/admin:mock",
    ],
)
