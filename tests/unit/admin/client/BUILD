load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "births_test",
    deps = [
        "//admin/client",
        "//admin/inspect/status",
        "//tests/unit/admin:blank",
    ],
)

torc_unit_test(
    name = "indexes_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "dev_file_test",
    deps = [
        "//admin/client",
        "//tests/lib:scratch",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/client",
            "//tests/unit/admin:mock",
        ],
    )
    for name in [
        "changes_test",
        "level_test",
        "read_test",
        "size_test",
        "txns_test",
        "view_test",
    ]
]

torc_unit_test(
    name = "status_test",
    deps = [
        "//admin/client",
        "//tests/unit/admin:mock",
        "//tests/unit/admin:three_nodes",
    ],
)

torc_unit_test(
    name = "target_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "mark_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "lag_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "keys_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "discover_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "numbers_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "names_test",
    deps = [
        "//admin/client",
        "//tests/lib:simple_map",
    ],
)

[
    torc_unit_test(
        name = name,
        srcs = [
            name + ".c",
            "figures_fixture.h",
        ],
        deps = ["//admin/client"],
    )
    for name in [
        "figures_show_test",
        "figures_test",
    ]
]

torc_unit_test(
    name = "usage_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "facts_test",
    deps = [
        "//admin/client",
        "//tests/lib:simple_map",
        "//tests/unit/admin:blank",
    ],
)

torc_unit_test(
    name = "leader_test",
    deps = ["//admin/client:leader"],
)

torc_unit_test(
    name = "members_test",
    deps = [
        "//admin/client",
        "//tests/unit/admin:blank",
    ],
)

torc_unit_test(
    name = "map_test",
    deps = [
        "//admin/client",
        "//tests/unit/admin:sent",
    ],
)

torc_unit_test(
    name = "loops_test",
    deps = [
        "//admin/client",
        "//tests/lib:simple_map",
        "//tests/unit/admin:sent",
        "//tests/unit/admin:three_nodes",
    ],
)

torc_unit_test(
    name = "pacing_test",
    deps = [
        "//admin/client",
        "//lib/monitor",
        "//tests/lib:simple_map",
        "//tests/unit/admin:sent",
        "//tests/unit/admin:three_nodes",
    ],
)

torc_unit_test(
    name = "patience_test",
    deps = [
        "//admin/client",
        "//tests/unit/admin:three_nodes",
    ],
)

torc_unit_test(
    name = "proxies_test",
    deps = [
        "//admin/cli",
        "//admin/client",
        "//tests/lib:scratch",
        "//tests/unit/admin:mock",
    ],
)

torc_unit_test(
    name = "proxy_search_test",
    deps = ["//admin/client"],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/client",
            "//tests/unit/admin:site",
        ],
    )
    for name in [
        "machines_test",
        "redundancy_test",
    ]
]

torc_unit_test(
    name = "clients_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "name_wait_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "access_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "hot_test",
    deps = ["//admin/client"],
)

torc_unit_test(
    name = "reports_test",
    deps = [
        "//admin/client",
        "//tests/unit/admin:blank",
    ],
)
