load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "token_test",
    deps = ["//ring"],
)

torc_unit_test(
    name = "ring_test",
    deps = [
        "//ring",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "checker_test",
    deps = [
        "//ring",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "planner_test",
    deps = [
        "//ring",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "rebalance_test",
    deps = [
        "//ring",
        "//tests/lib:counting",
    ],
)

[
    torc_unit_test(
        name = name,
        srcs = [
            name + ".c",
            "balancer_fixture.h",
        ],
        deps = [
            "//ring",
            "//tests/lib:counting",
            "//tests/lib:long",
        ],
    )
    for name in [
        "balancer_check_test",
        "balancer_property_test",
        "balancer_test",
    ]
]

torc_purity_test(
    name = "ring_purity_test",
    core = "//ring",
)

torc_unit_test(
    name = "usage_test",
    deps = ["//ring"],
)
