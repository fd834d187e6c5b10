load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/change/rebalance",
            "//ring",
            "//tests/unit/admin:mock",
        ],
    )
    for name in [
        "explain_test",
        "move_compare_test",
        "move_list_test",
    ]
]

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/change/rebalance",
            "//tests/unit/admin:blank",
        ],
    )
    for name in [
        "measure_test",
        "moves_test",
        "oversized_test",
        "pace_test",
        "past_moves_test",
        "plan_test",
    ]
]
