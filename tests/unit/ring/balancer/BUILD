load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "balancer_test",
    srcs = glob(["*_test.c"]) + [
        "rig.c",
        "rig.h",
    ],
    deps = [
        "//ring",
        "//ring/balancer",
        "//ring/cluster",
        "//tests/lib:counting",
        "//tests/lib:simple_map",
        "//tests/lib:slowdown",
    ],
)

torc_purity_test(
    name = "balancer_purity_test",
    core = "//ring/balancer",
)
