load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "facts_test",
    deps = ["//admin/change/nodes"],
)

torc_unit_test(
    name = "goal_test",
    deps = [
        "//admin/change/nodes",
        "//tests/unit/admin:blank",
    ],
)

torc_unit_test(
    name = "guard_test",
    deps = [
        "//admin/change/nodes",
        "//tests/lib:simple_map",
    ],
)

torc_unit_test(
    name = "joiners_test",
    deps = ["//admin/change/nodes"],
)

torc_unit_test(
    name = "newcomers_test",
    deps = ["//admin/change/nodes"],
)

torc_unit_test(
    name = "preview_test",
    deps = [
        "//admin/change/nodes",
        "//tests/lib:simple_map",
        "//tests/unit/admin:blank",
    ],
)

torc_unit_test(
    name = "rule_test",
    deps = [
        "//admin/change/nodes",
        "//tests/lib:simple_map",
    ],
)
