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
        "//base",
        "//paxos",
        "//ring",
        "//router",
        "//router/courier",
        "//router/resp",
        "//shard/machine",
        "//store/driver:rocks",
        "//store/log:device",
        "//store/state:kv",
        "//store/log",
        "//store/log:superblock",
        "//tests/lib:simple_map",
        "//wire:body",
        "//wire:envelope",
        "//wire:op",
        "//wire:proto",
    ],
)

cc_binary(
    name = "micro",
    testonly = True,
    srcs = ["main.c"],
    deps = [
        ":parts",
        "//base",
        "//tests/lib:scratch",
    ],
)
