load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "parts",
    testonly = True,
    srcs = [
        "apply.c",
        "data.c",
        "data.h",
        "log.c",
        "memory_device.c",
        "memory_device.h",
        "part.c",
        "paxos.c",
        "resp.c",
        "ring.c",
        "router.c",
        "wire.c",
    ],
    hdrs = ["part.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//paxos",
        "//ring",
        "//ring/plan/vnodes",
        "//router",
        "//router/courier",
        "//router/resp",
        "//shard/machine",
        "//shard/store/driver:rocks",
        "//shard/store/log",
        "//shard/store/log:device",
        "//shard/store/log:superblock",
        "//shard/store/state:kv",
        "//tests/lib:simple_map",
    ],
)

cc_binary(
    name = "micro",
    testonly = True,
    srcs = ["main.c"],
    deps = [
        ":parts",
        "//lib/base",
        "//tests/lib:scratch",
    ],
)
