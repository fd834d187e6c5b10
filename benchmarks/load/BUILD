load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")

package(default_visibility = ["//visibility:private"])

TESTS = ["//tests:__subpackages__"]

cc_library(
    name = "summary",
    srcs = ["summary.c"],
    hdrs = ["summary.h"],
    visibility = TESTS,
    deps = ["//base"],
)

cc_library(
    name = "data",
    srcs = ["data.c"],
    hdrs = ["data.h"],
    linkopts = ["-lm"],
    visibility = TESTS + ["//benchmarks/layout:__pkg__"],
    deps = ["//base"],
)

cc_library(
    name = "load",
    srcs = [
        "commands.c",
        "etcd.c",
        "load.c",
        "options.c",
        "resp.c",
        "socket.c",
        "torc.c",
    ],
    hdrs = [
        "load.h",
        "options.h",
    ],
    visibility = TESTS,
    deps = [
        ":data",
        ":summary",
        "//base",
        "//ring",
        "//router/libtorc/driver:torc",
        "//router:torc_h",
    ],
)

cc_binary(
    name = "torc-load",
    srcs = ["main.c"],
    visibility = TESTS,
    deps = [
        ":load",
        ":summary",
        "//base",
    ],
)

cc_binary(
    name = "sync-probe",
    srcs = ["sync_probe.c"],
    deps = [":summary"],
)

cc_binary(
    name = "store-rate",
    srcs = ["store_rate.c"],
    deps = [
        ":data",
        "//base",
        "//ring",
        "//shard/machine",
        "//store/driver:rocks",
        "//store/state:cache",
        "//store/state:gather",
        "//store/state:kv",
    ],
)

cc_binary(
    name = "libsynccount.so",
    srcs = ["sync_count.c"],
    linkopts = ["-ldl"],
    linkshared = True,
)
