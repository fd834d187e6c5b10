load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = ["//admin/cli"],
    )
    for name in [
        "command_test",
        "frame_test",
        "decision_test",
        "error_test",
        "interrupt_test",
        "notes_test",
        "options_test",
        "progress_test",
        "protocols_test",
        "report_test",
        "speed_test",
        "table_test",
        "text_test",
        "wait_test",
    ]
]

torc_unit_test(
    name = "json_test",
    deps = [
        "//admin/change/grow",
        "//admin/change/rebalance",
        "//admin/change/shards",
        "//admin/cli",
        "//admin/configure/settings",
        "//admin/inspect/status",
        "//admin/inspect/verify",
        "//tests/unit/admin:mock",
    ],
)

torc_unit_test(
    name = "limit_options_test",
    deps = [
        "//admin/cli",
        "//admin/install/init",
    ],
)
