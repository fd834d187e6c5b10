load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "checker_test",
    deps = [
        "//ring/plan/vnodes",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "planner_test",
    deps = [
        "//ring/plan/vnodes",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "rebalance_test",
    deps = [
        "//ring/plan/vnodes",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "balancer_test",
    srcs = [
        "balancer_check_test.c",
        "balancer_fixture.h",
        "balancer_property_test.c",
        "balancer_quota_test.c",
        "balancer_test.c",
    ],
    deps = [
        "//ring/plan/vnodes",
        "//tests/lib:counting",
        "//tests/lib:long",
        "//tests/lib:slowdown",
    ],
)

torc_purity_test(
    name = "vnodes_purity_test",
    core = "//ring/plan/vnodes",
)
