load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "wish_test",
    deps = [
        "//admin/change/balance",
        "//admin/cli",
    ],
)
