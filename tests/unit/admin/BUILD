load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

# A cluster of one node for commands about the ring.
cc_library(
    name = "mock",
    testonly = True,
    srcs = ["mock.c"],
    hdrs = ["mock.h"],
    deps = [
        "//admin:map",
        "//base",
        "//base:criterion",
        "//base:uv",
        "//move:pace",
        "//net",
        "//wire:envelope",
        "//wire:op",
        "//wire:proto",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":mock",
            "//admin:cluster",
            "//admin:ring",
            "//ring",
        ],
    )
    for name in [
        "explain_test",
        "look_test",
        "move_compare_test",
        "move_list_test",
        "moves_test",
        "pace_test",
        "past_moves_test",
        "plan_test",
        "read_test",
        "rebalance_test",
        "ring_plan_test",
        "size_test",
        "time_left_test",
        "verify_rows_test",
        "verify_test",
        "watch_test",
    ]
]

torc_unit_test(
    name = "json_test",
    deps = [
        ":mock",
        "//admin:cluster",
        "//admin:json",
        "//admin:ring",
        "//admin:shard",
    ],
)

torc_unit_test(
    name = "agree_test",
    deps = ["//admin:options"],
)

torc_unit_test(
    name = "compare_test",
    deps = ["//admin:map"],
)

torc_unit_test(
    name = "limit_options_test",
    deps = ["//admin:map"],
)

torc_unit_test(
    name = "protocols_test",
    deps = ["//admin:map"],
)

torc_unit_test(
    name = "dataset_test",
    deps = [
        "//admin:dataset",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "encoding_test",
    deps = ["//admin:dataset"],
)

torc_unit_test(
    name = "tsv_test",
    deps = ["//admin:dataset"],
)

torc_unit_test(
    name = "dev_file_test",
    deps = [
        "//admin:dev_file",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "dev_start_test",
    deps = [
        "//admin:dev_start",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "digest_test",
    deps = [
        "//admin:dataset",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "births_test",
    deps = [
        "//admin:cluster",
        "//wire:proto",
    ],
)

torc_unit_test(
    name = "health_test",
    deps = [
        "//admin:cluster",
        "//wire:proto",
    ],
)

torc_unit_test(
    name = "init_test",
    deps = ["//admin:cluster"],
)

torc_unit_test(
    name = "load_test",
    deps = ["//admin:load"],
)

torc_unit_test(
    name = "ping_test",
    deps = ["//admin:ping"],
)

torc_unit_test(
    name = "map_test",
    deps = [
        "//admin:map",
        "//cluster",
        "//shard/group",
    ],
)

torc_unit_test(
    name = "options_test",
    deps = ["//admin:options"],
)

torc_unit_test(
    name = "process_test",
    deps = [
        "//admin:dev_file",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "progress_test",
    deps = ["//admin:options"],
)

torc_unit_test(
    name = "speed_test",
    deps = ["//admin:options"],
)

torc_unit_test(
    name = "report_test",
    deps = ["//admin:options"],
)

torc_unit_test(
    name = "status_test",
    srcs = ["status_test.c", "three_nodes.h"],
    deps = [
        "//admin:cluster",
        "//base:jansson",
    ],
)

torc_unit_test(
    name = "shard_nodes_test",
    deps = ["//admin:shard"],
)

torc_unit_test(
    name = "shard_test",
    deps = [
        "//admin:shard",
        "//tests/lib:mock_cluster",
    ],
)

torc_unit_test(
    name = "supervisor_test",
    deps = [
        "//admin:supervisor",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "renew_test",
    deps = [
        "//admin:cluster",
        "//base:log",
        "//base:settings",
        "//shard/driver:config",
        "//shard/driver:format",
        "//shard/driver:host",
        "//store/driver:directory",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "survey_test",
    deps = ["//admin:cluster"],
)

torc_unit_test(
    name = "target_test",
    deps = ["//admin:cluster"],
)

torc_unit_test(
    name = "upgrade_test",
    deps = [
        "//admin:cluster",
        "//wire:proto",
    ],
)

torc_unit_test(
    name = "rebuilds_test",
    deps = ["//admin:cluster"],
)

torc_unit_test(
    name = "nodes/goal_test",
    deps = ["//admin/nodes"],
)

torc_unit_test(
    name = "backup/archive_test",
    data = ["//tests/released:backups"],
    deps = [
        "//admin/backup",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "backup/spread_test",
    deps = [
        "//admin/backup",
        "//ring",
    ],
)

torc_unit_test(
    name = "backup/extract_test",
    deps = [
        "//admin/backup",
        "//tests/lib:trio_map",
        "//tests/lib:trio_txn",
    ],
)

torc_unit_test(
    name = "txn/table_test",
    deps = ["//admin/txn"],
)

torc_unit_test(name = "show_test", srcs = ["show_test.c", "three_nodes.h"], deps = ["//admin:cluster", "//base:jansson"])
torc_unit_test(name = "binaries_test", deps = ["//admin:dev_start", "//tests/lib:scratch"])
torc_unit_test(name = "run_file_test", deps = ["//admin:dev_file", "//tests/lib:scratch"])
