load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "table_test",
    deps = ["//admin/inspect/txn"],
)
