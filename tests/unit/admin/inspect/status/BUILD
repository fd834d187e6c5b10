load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/inspect/status",
            "//tests/unit/admin:blank",
        ],
    )
    for name in [
        "health_test",
        "history_test",
        "indexes_test",
        "logins_test",
        "problems_test",
        "rebuilds_test",
        "failures_test",
        "routers_test",
    ]
]

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/inspect/status",
            "//tests/unit/admin:blank",
            "//tests/unit/admin:sent",
        ],
    )
    for name in [
        "blocked_test",
        "places_test",
        "room_test",
        "summary_test",
    ]
]

torc_unit_test(
    name = "settings_test",
    srcs = [
        "settings_test.c",
        "//tests/unit/admin/configure/config:sample.h",
    ],
    deps = [
        "//admin/inspect/status",
        "//tests/unit/admin:blank",
    ],
)

torc_unit_test(
    name = "show_test",
    deps = [
        "//admin/inspect/status",
        "//tests/unit/admin:three_nodes",
    ],
)

torc_unit_test(
    name = "ring_show_test",
    deps = [
        "//admin/inspect/status",
        "//tests/unit/admin:mock",
    ],
)

torc_unit_test(
    name = "balancer_test",
    deps = [
        "//admin/inspect/status",
        "//tests/unit/admin:three_nodes",
    ],
)

torc_unit_test(
    name = "order_test",
    deps = [
        "//admin/inspect/status",
        "//tests/unit/admin:sent",
        "//tests/unit/admin:three_nodes",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/inspect/status",
            "//tests/unit/admin:site",
        ],
    )
    for name in [
        "advice_test",
        "causes_test",
        "progress_test",
        "tables_test",
        "titles_test",
    ]
]
