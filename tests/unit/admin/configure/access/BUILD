load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "admission_test",
    deps = [
        "//admin/configure/access:admission",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "harm_test",
    deps = [
        "//admin/configure/access",
        "//tests/unit/admin:blank",
    ],
)
