load("@rules_cc//cc:defs.bzl", "cc_library", "cc_test")

package(default_visibility = ["//visibility:private"])

# The functions that bugs.c wraps (tests/sim/planted/wrap.h).
WRAPPED = [
    "balancer_find_obstacle",
    "balancer_gauge_look",
    "balancer_history_lack_ms",
    "balancer_history_means",
    "balancer_horizon_ms",
    "balancer_orders_are_under_way",
    "balancer_orders_hold",
    "balancer_plan_make",
    "balancer_reports_missing",
    "balancer_weekly_wait_ms",
    "balancer_window_wait_ms",
    "cluster_spread_judge",
    "ring_balance",
]

cc_library(
    name = "simulation",
    testonly = True,
    srcs = glob(
        ["*.c"],
        exclude = ["main.c"],
    ),
    hdrs = glob(["*.h"]),
    linkopts = ["-Wl,--wrap=" + name for name in WRAPPED],
    linkstatic = True,
    deps = [
        "//ring/balancer",
        "//lib/base",
        "//ring/cluster",
        "//ring/plan/nodes",
        "//ring",
        "//ring/plan/vnodes",
        "//tests/lib:counting",
        "//tests/lib:long",
        "//tests/lib:simple_map",
        "//tests/sim/planted:wrap",
        "//lib/wire:proto",
    ],
    alwayslink = True,
)

# The linker wraps only calls that it sees, so the cores must not be shared libraries.
[
    cc_test(
        name = name,
        size = "large",
        srcs = ["main.c"],
        args = args,
        linkstatic = True,
        tags = ["harness"],
        deps = [":simulation"],
    )
    for name, args in [
        ("weeks_test", []),
        ("bugs_test", ["--bugs"]),
    ]
]
