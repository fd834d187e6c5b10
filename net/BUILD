load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//benchmarks/...",
        "//http",
        "//monitor/driver",
        "//router/driver/...",
        "//router/libtorc/driver/...",
        "//shard/driver/...",
        "//tests/...",
    ],
)

# Checks the addresses to listen on and to connect to.
cc_library(
    name = "address",
    srcs = ["address.c"],
    hdrs = ["address.h"],
    visibility = [":users"],
)

# Listening sockets for RESP and HTTP.
cc_library(
    name = "tcp",
    srcs = ["tcp.c"],
    hdrs = ["tcp.h"],
    visibility = [":users"],
    deps = [
        "//base",
        "//base:uv",
    ],
)

# Creates all ZeroMQ sockets.
cc_library(
    name = "socket",
    srcs = ["socket.c"],
    hdrs = ["socket.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//base",
        "//base:zmq",
    ],
)

# Looks up host names in threads.
cc_library(
    name = "lookup",
    srcs = ["lookup.c"],
    hdrs = ["lookup.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//base",
        "//base:thread",
    ],
)

# Keeps a DEALER connected.
cc_library(
    name = "dial",
    srcs = ["dial.c"],
    hdrs = ["dial.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":address",
        ":lookup",
        ":socket",
        "//base",
        "//base:zmq",
    ],
)

# Asks which node a connection leads to.
cc_library(
    name = "probe",
    srcs = ["probe.c"],
    hdrs = ["probe.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//base",
        "//base:zmq",
        "//wire:envelope",
        "//wire:proto",
    ],
)

# Numbers the senders on a ROUTER.
cc_library(
    name = "routes",
    srcs = ["routes.c"],
    hdrs = ["routes.h"],
    visibility = ["//tests:__subpackages__"],
    deps = ["//base"],
)

# ZeroMQ in a libuv loop.
cc_library(
    name = "net",
    srcs = ["net.c"],
    hdrs = ["net.h"],
    visibility = [":users"],
    deps = [
        ":address",
        ":backlog",
        ":dial",
        ":probe",
        ":routes",
        ":socket",
        "//base",
        "//base:uv",
        "//base:zmq",
        "//wire:envelope",
    ],
)

# Sends one request to a node, for tools.
cc_library(
    name = "call",
    srcs = ["call.c"],
    hdrs = ["call.h"],
    visibility = [":users"],
    deps = [
        ":address",
        ":backlog",
        ":dial",
        ":probe",
        ":socket",
        "//base",
        "//base:zmq",
        "//wire:body",
        "//wire:envelope",
    ],
)

cc_library(
    name = "backlog",
    srcs = ["backlog.c"],
    hdrs = ["backlog.h"],
    visibility = ["//tests/unit/net:__pkg__"],
    deps = [
        "//base",
        "//base:zmq",
    ],
)
