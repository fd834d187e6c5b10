load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "check_test",
    deps = [
        "//admin/cli",
        "//admin/inspect/stop",
        "//tests/lib:simple_map",
    ],
)

torc_unit_test(
    name = "machines_test",
    deps = [
        "//admin/inspect/stop",
        "//tests/lib:simple_map",
    ],
)

torc_unit_test(
    name = "verdict_test",
    deps = [
        "//admin/inspect/stop",
        "//tests/lib:simple_map",
        "//tests/unit/admin:blank",
    ],
)
