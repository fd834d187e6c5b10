load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_program_test", "torc_purity_test", "torc_unit_test")
load("//tests:mutants.bzl", "mutants_binary")

cc_library(
    name = "world",
    testonly = True,
    srcs = [
        "source.c",
        "world.c",
    ],
    hdrs = [
        "source.h",
        "world.h",
    ],
    visibility = ["//tests/unit/admin/services/mishaps:__pkg__"],
    deps = [
        "//admin/services/standby:loader",
        "//lib/base",
        "//lib/collection",
        "//ring",
        "//ring/cluster",
        "//shard/machine",
        "//tests/lib:machine_fixture",
        "//tests/lib:memory_objects",
        "//tests/lib:trio_map",
        "//tests/unit/lib/collection:on_machine",
    ],
)

torc_unit_test(
    name = "loader_test",
    deps = [":world"],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/services/standby:loader",
            "//tests/lib:memory_objects",
            "//tests/lib:trio",
        ],
    )
    for name in [
        "feeder_test",
        "position_test",
        "spool_test",
    ]
]

torc_program_test(
    name = "faults_test",
    tags = [
        "harness",
        "repetitions",
    ],
    deps = [":world"],
)

torc_program_test(
    name = "many_faults_test",
    size = "large",
    srcs = ["faults_test.c"],
    args = [
        "1",
        "1000",
    ],
    tags = [
        "harness",
        "long",
    ],
    deps = [":world"],
)

cc_library(
    name = "planted_program",
    testonly = True,
    srcs = ["faults_test.c"],
    tags = ["manual"],
    deps = [":world"],
)

mutants_binary(
    name = "planted",
    testonly = True,
    main = ":planted_program",
)

sh_test(
    name = "planted_test",
    size = "medium",
    srcs = [":planted"],
    tags = [
        "harness",
        "long",
    ],
)

torc_purity_test(
    name = "purity_test",
    core = "//admin/services/standby:feeder",
    parts = ["//admin/client:leader"],
)
