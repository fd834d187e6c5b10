load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//tests:defs.bzl", "torc_program_test", "torc_unit_test")

cc_library(
    name = "cluster",
    testonly = True,
    srcs = ["cluster.c"],
    hdrs = ["cluster.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//lib/monitor",
        "//ring",
        "//ring/cluster",
        "//ring/plan/nodes",
        "//router",
        "//shard/store/state:cache",
        "//shard/store/state:gather",
        "//shard/store/state:kv",
        "//tests/lib/presets:measured",
        "//tests/sim/store:sim_kv",
    ],
)

cc_library(
    name = "measure",
    testonly = True,
    srcs = ["traffic.c"],
    hdrs = ["traffic.h"],
    deps = [
        ":cluster",
        "//lib/base",
        "//ring/cluster:map",
    ],
)

# ./dev bench --capacity runs it.
cc_binary(
    name = "traffic",
    testonly = True,
    srcs = ["main.c"],
    deps = [
        ":measure",
        "//ring/cluster:map",
    ],
)

torc_unit_test(
    name = "traffic_test",
    tags = ["repetitions"],
    deps = [":measure"],
)

torc_unit_test(
    name = "reads_test",
    deps = [":cluster"],
)

cc_library(
    name = "measure_cuts",
    testonly = True,
    srcs = ["cuts.c"],
    hdrs = ["cuts.h"],
    deps = [
        ":cluster",
        "//admin/client/cut:instant",
        "//lib/base",
    ],
)

# benchmarks/cuts runs it.
cc_binary(
    name = "cuts",
    testonly = True,
    srcs = ["cuts_main.c"],
    deps = [
        ":cluster",
        ":measure_cuts",
        "//admin/client/cut:instant",
    ],
)

torc_unit_test(
    name = "cuts_test",
    tags = ["repetitions"],
    deps = [":measure_cuts"],
)

torc_unit_test(
    name = "steps_test",
    deps = [":cluster"],
)

cc_library(
    name = "measure_kinds",
    testonly = True,
    srcs = ["kinds.c"],
    hdrs = ["kinds.h"],
    deps = [
        ":cluster",
        "//lib/base",
    ],
)

# bazel run //tests/cost/traffic:kinds -- NODES
cc_binary(
    name = "kinds",
    testonly = True,
    srcs = ["kinds_main.c"],
    deps = [":measure_kinds"],
)

torc_unit_test(
    name = "kinds_test",
    tags = ["repetitions"],
    deps = [":measure_kinds"],
)

# It prints the figures of docs/understand/transactions.md#rounds. The arguments are the numbers of nodes and routers.
[
    torc_program_test(
        name = name,
        srcs = ["rounds_test.c"],
        args = args,
        tags = ["harness"] + tags,
        deps = [":cluster"],
    )
    for name, args, tags in [
        ("rounds_test", ["24 6"], []),
        ("rounds_long_test", ["256 64"], ["long"]),
    ]
]
