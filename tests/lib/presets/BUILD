load("@rules_cc//cc:defs.bzl", "cc_library")

# A harness starts from these defaults and overrides what it needs, so that a new setting is on in its tests too.
# Only :measured may use a driver, because the simulator must not link ZeroMQ.
package(default_visibility = ["//tests:__subpackages__"])

cc_library(
    name = "table",
    testonly = True,
    srcs = ["table.c"],
    hdrs = ["table.h"],
    deps = [
        "//lib/base",
        "//lib/base:settings",
    ],
)

cc_library(
    name = "node",
    testonly = True,
    srcs = ["node.c"],
    hdrs = ["node.h"],
    deps = [
        ":table",
        "//shard/node",
    ],
)

cc_library(
    name = "courier",
    testonly = True,
    srcs = ["courier.c"],
    hdrs = ["courier.h"],
    deps = [
        ":table",
        "//router/courier",
    ],
)

cc_library(
    name = "router",
    testonly = True,
    srcs = ["router.c"],
    hdrs = ["router.h"],
    deps = [
        ":courier",
        ":table",
        "//lib/base",
        "//router",
    ],
)

cc_library(
    name = "measured",
    testonly = True,
    srcs = ["measured.c"],
    hdrs = ["measured.h"],
    deps = [
        ":node",
        ":router",
        "//admin/install/init",
        "//lib/base",
        "//lib/base:settings",
        "//router",
        "//router/driver:config",
        "//shard/node",
    ],
)
