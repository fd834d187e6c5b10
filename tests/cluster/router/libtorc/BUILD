load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests/cluster:defs.bzl", "torc_cluster_test", "torc_python_test")

# These tests use the library that is installed, so they notice a call of a function that it lacks.
cc_library(
    name = "shared",
    testonly = True,
    srcs = ["shared.c"],
    hdrs = ["shared.h"],
    linkstatic = True,
    deps = [
        "//lib/base",
        "//router:torc_h",
        "//router/libtorc:whole",
        "//tests/cluster/lib:cluster",
        "//tests/cluster/lib:redis",
        "//tests/cluster/lib:seeds",
    ],
)

torc_cluster_test(
    name = "commands_test",
    args = ["$(location //router/libtorc/examples:jobs)"],
    data = ["//router/libtorc/examples:jobs"],
    deps = [
        ":shared",
        "//lib/base:jansson",
    ],
)

torc_cluster_test(
    name = "same_as_router_test",
    deps = [
        ":shared",
        "//router/resp",
        "//tests/cluster/lib:grammar",
        "//tests/lib:long",
    ],
)

torc_python_test(
    name = "roles_test",
    script = "roles.py",
    data = ["//router/libtorc:libtorc.so.0"],
)

# The test runs these examples of the C client library in this order.
LIBTORC_EXAMPLES = [
    "//router/libtorc/examples:" + name
    for name in [
        "put_get",
        "conditions",
        "transaction",
        "poll",
        "scan",
        "bank",
    ]
]

torc_cluster_test(
    name = "libtorc_test",
    args = ["$(location %s)" % example for example in LIBTORC_EXAMPLES],
    data = LIBTORC_EXAMPLES,
    deps = [
        "//router/libtorc/driver:commands",
        "//router/libtorc/driver:torc",
        "//tests/cluster/lib:seeds",
    ],
)

torc_cluster_test(
    name = "libtorc_kill_test",
    deps = [
        "//router/libtorc/driver:torc",
        "//tests/cluster/lib:seeds",
    ],
)
