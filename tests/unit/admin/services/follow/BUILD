load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "follow_test",
    srcs = [
        "audit_test.c",
        "contents_test.c",
        "effect_test.c",
        "key_copy_test.c",
        "lag_test.c",
        "position_test.c",
        "primaries_test.c",
        "quiet_test.c",
        "reporter_test.c",
        "sample_test.c",
        "scope_test.c",
        "spooled.h",
        "suspects_test.c",
    ],
    deps = [
        "//admin/services/follow",
        "//tests/lib:scratch",
        "//tests/unit/admin/data/source:mock",
    ],
)

torc_unit_test(
    name = "applier_test",
    srcs = [
        "applier_test.c",
        "spooled.h",
    ],
    deps = [
        "//admin/services/follow",
        "//tests/lib:scratch",
        "//tests/unit/admin/data/source:mock",
    ],
)

torc_unit_test(
    name = "sweep_test",
    deps = ["//admin/services/follow"],
)

# These have a mock of the cluster.
torc_unit_test(
    name = "site_test",
    srcs = [
        "command_test.c",
        "finish_test.c",
        "site_test.c",
    ],
    deps = [
        "//admin/services/follow",
        "//tests/unit/admin:mock",
    ],
)
