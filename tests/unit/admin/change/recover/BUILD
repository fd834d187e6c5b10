load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "print_test",
    deps = [
        "//admin/change/recover",
        "//tests/unit/admin/client/recovery:disaster",
    ],
)
