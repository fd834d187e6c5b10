load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "choice_test",
    deps = [
        "//admin/change/grow",
        "//tests/lib:simple_map",
    ],
)

torc_unit_test(
    name = "rebalance_test",
    deps = [
        "//admin/change/grow",
        "//admin/change/rebalance",
        "//tests/unit/admin:mock",
    ],
)

torc_unit_test(
    name = "seeds_test",
    deps = [
        "//admin/change/grow",
        "//admin/client",
        "//admin/install/cluster",
    ],
)
