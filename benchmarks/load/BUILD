load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")

package(default_visibility = ["//visibility:private"])

TESTS = ["//tests:__subpackages__"]

cc_library(
    name = "summary",
    srcs = ["summary.c"],
    hdrs = ["summary.h"],
    visibility = TESTS,
    deps = ["//lib/base"],
)

cc_library(
    name = "data",
    srcs = ["data.c"],
    hdrs = ["data.h"],
    linkopts = ["-lm"],
    visibility = TESTS + ["//benchmarks/layout:__pkg__"],
    deps = ["//lib/base"],
)

cc_library(
    name = "load",
    srcs = [
        "commands.c",
        "etcd.c",
        "etcd_call.c",
        "load.c",
        "options.c",
        "resp.c",
        "socket.c",
        "torc.c",
    ],
    hdrs = [
        "etcd_call.h",
        "load.h",
        "options.h",
    ],
    visibility = TESTS,
    deps = [
        ":data",
        ":summary",
        "//lib/base",
        "//ring",
        "//router:torc_h",
        "//router/libtorc/driver:torc",
    ],
)

cc_binary(
    name = "torc-load",
    srcs = ["main.c"],
    visibility = TESTS,
    deps = [
        ":load",
        ":summary",
        "//lib/base",
    ],
)

cc_library(
    name = "relay",
    srcs = ["relay.c"],
    hdrs = ["relay.h"],
    visibility = TESTS,
    deps = ["//lib/base"],
)

cc_binary(
    name = "delay-relay",
    srcs = ["relay_main.c"],
    deps = [":relay"],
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
        "//lib/base",
        "//ring",
        "//shard/machine",
        "//shard/store/driver:rocks",
        "//shard/store/state:cache",
        "//shard/store/state:gather",
        "//shard/store/state:kv",
    ],
)

cc_binary(
    name = "libsynccount.so",
    srcs = ["sync_count.c"],
    linkopts = ["-ldl"],
    linkshared = True,
)

cc_binary(
    name = "libdetour.so",
    srcs = ["detour.c"],
    linkopts = ["-ldl"],
    linkshared = True,
)
