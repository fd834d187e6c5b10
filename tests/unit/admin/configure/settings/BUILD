load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "upgrade_test",
    deps = [
        "//admin/configure/settings",
        "//tests/unit/admin:blank",
        "//tests/unit/admin:mock",
    ],
)
