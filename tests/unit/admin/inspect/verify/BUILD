load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "rows_test",
    deps = ["//admin/inspect/verify"],
)

torc_unit_test(
    name = "verify_test",
    deps = [
        "//admin/inspect/verify",
        "//tests/unit/admin:mock",
    ],
)
