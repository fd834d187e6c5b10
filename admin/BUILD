load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//tests/...",
    ],
)

# Visible to the test that plants bugs in this file.
exports_files(
    ["dataset.c"],
    visibility = ["//tests:__subpackages__"],
)

# The command line, questions to the operator, and messages.
cc_library(
    name = "options",
    srcs = [
        "agree.c",
        "options.c",
        "progress.c",
        "report.c",
        "speed.c",
    ],
    hdrs = [
        "agree.h",
        "options.h",
        "progress.h",
        "report.h",
        "speed.h",
    ],
    visibility = [":users"],
    deps = [
        "//base",
        "//base:program",
        "//base:settings",
    ],
)

# The output of --json.
cc_library(
    name = "json",
    srcs = ["json.c"],
    hdrs = ["json.h"],
    visibility = [":users"],
    deps = [
        ":options",
        "//base",
        "//base:jansson",
    ],
)

# The files and processes of a dev cluster.
cc_library(
    name = "dev_file",
    srcs = [
        "dev_file.c",
        "process.c",
        "run_file.c",
    ],
    hdrs = [
        "dev_file.h",
        "process.h",
        "run_file.h",
    ],
    visibility = [":users"],
    deps = [
        ":map",
        ":options",
        "//base",
        "//base:jansson",
    ],
)

cc_library(
    name = "supervisor",
    srcs = ["supervisor.c"],
    hdrs = ["supervisor.h"],
    visibility = [":users"],
    deps = [
        ":dev_file",
        ":options",
        "//base",
    ],
)

# The data that fills a dev cluster, and the list of what was loaded.
cc_library(
    name = "dataset",
    srcs = [
        "dataset.c",
        "digest.c",
        "encoding.c",
        "tsv.c",
    ],
    hdrs = [
        "dataset.h",
        "digest.h",
        "encoding.h",
        "tsv.h",
    ],
    visibility = [":users"],
    deps = [
        ":options",
        "//base",
    ],
)

cc_library(
    name = "load",
    srcs = ["load.c"],
    hdrs = ["load.h"],
    visibility = [":users"],
    deps = [
        ":dataset",
        ":options",
        "//base",
        "//base:log",
        "//router/libtorc/driver:torc",
        "//router:torc_h",
    ],
)

cc_library(
    name = "ping",
    srcs = ["ping.c"],
    hdrs = ["ping.h"],
    visibility = [":users"],
    deps = ["//base:hiredis"],
)

# The first map of a cluster, and the protocols that it names.
cc_library(
    name = "map",
    srcs = [
        "compare.c",
        "limit_options.c",
        "map.c",
        "protocols.c",
    ],
    hdrs = [
        "compare.h",
        "limit_options.h",
        "map.h",
        "protocols.h",
    ],
    visibility = [":users"],
    deps = [
        ":options",
        "//base",
        "//cluster",
        "//cluster:map",
        "//ring",
        "//wire:envelope",
        "//wire:proto",
    ],
)

# Questions to the nodes of a cluster, and commands that show the answers.
cc_library(
    name = "cluster",
    srcs = [
        "births.c",
        "call.c",
        "health.c",
        "init.c",
        "inspect.c",
        "read.c",
        "rebuilds.c",
        "renew.c",
        "show.c",
        "status.c",
        "status_print.c",
        "survey.c",
        "target.c",
        "upgrade.c",
    ],
    hdrs = [
        "births.h",
        "call.h",
        "health.h",
        "init.h",
        "inspect.h",
        "read.h",
        "rebuilds.h",
        "renew.h",
        "show.h",
        "status.h",
        "survey.h",
        "target.h",
        "upgrade.h",
    ],
    visibility = [":users"],
    deps = [
        ":dev_file",
        ":dev_start",
        ":json",
        ":map",
        ":options",
        "//base",
        "//base:jansson",
        "//base:log",
        "//net:call",
        "//ring",
        "//wire:envelope",
        "//wire:op",
        "//wire:proto",
    ],
)

# Commands that show, plan and order the moves of vnodes.
cc_library(
    name = "ring",
    srcs = [
        "explain.c",
        "look.c",
        "move_compare.c",
        "move_list.c",
        "moves.c",
        "pace.c",
        "past_moves.c",
        "plan.c",
        "plan_print.c",
        "rebalance.c",
        "ring_plan.c",
        "size.c",
        "time_left.c",
        "verify.c",
        "verify_rows.c",
        "watch.c",
    ],
    hdrs = [
        "explain.h",
        "look.h",
        "move_compare.h",
        "move_list.h",
        "moves.h",
        "pace.h",
        "past_moves.h",
        "plan.h",
        "rebalance.h",
        "ring_plan.h",
        "size.h",
        "time_left.h",
        "verify.h",
        "verify_rows.h",
        "watch.h",
    ],
    visibility = [":users"],
    deps = [
        ":cluster",
        ":json",
        ":map",
        ":options",
        "//base",
        "//base:jansson",
        "//base:log",
        "//move:pace",
        "//ring",
        "//wire:op",
        "//wire:proto",
    ],
)

# Commands that list, add and remove shards.
cc_library(
    name = "shard",
    srcs = [
        "shard.c",
        "shard_list.c",
        "shard_nodes.c",
        "shard_remove.c",
    ],
    hdrs = [
        "shard.h",
        "shard_nodes.h",
    ],
    visibility = [":users"],
    deps = [
        ":cluster",
        ":json",
        ":map",
        ":options",
        ":ring",
        "//base",
        "//base:jansson",
        "//wire:proto",
    ],
)

# Prepares a dev cluster before `dev up` starts its processes.
cc_library(
    name = "dev_start",
    srcs = ["binaries.c", "dev_start.c"],
    hdrs = ["binaries.h", "dev_start.h"],
    visibility = [":users"],
    deps = [
        ":dev_file",
        ":options",
        "//base",
    ],
)

cc_binary(
    name = "torc-admin",
    srcs = [
        "dev.c",
        "dev.h",
        "dev_ready.c",
        "dev_ready.h",
        "dev_replace.c",
        "dev_up.c",
        "main.c",
    ],
    visibility = ["//visibility:public"],
    deps = [
        ":cluster",
        ":dataset",
        ":dev_file",
        ":dev_start",
        ":json",
        ":load",
        ":map",
        ":options",
        ":ping",
        ":ring",
        ":shard",
        ":supervisor",
        "//admin/backup",
        "//admin/nodes",
        "//admin/settings",
        "//admin/txn",
        "//base",
        "//base:jansson",
        "//base:program",
        "//ring",
        "//wire:proto",
    ],
)
