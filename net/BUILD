load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//benchmarks/...",
        "//devcluster/...",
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

# Replaces getpid, so it is only for the servers' main programs.
cc_library(
    name = "process_id",
    srcs = ["process_id.c"],
    hdrs = ["process_id.h"],
    visibility = [
        "//router/driver:__pkg__",
        "//shard/driver:__pkg__",
        "//tests:__subpackages__",
    ],
)

# Key files and cluster.yaml.
cc_library(
    name = "key",
    srcs = [
        "cluster_file.c",
        "fields.c",
        "key.c",
        "keys.c",
        "small_file.c",
    ],
    hdrs = [
        "cluster_file.h",
        "fields.h",
        "key.h",
        "keys.h",
        "small_file.h",
    ],
    visibility = [":users"],
    deps = [
        ":address",
        "//base",
        "//base:text",
        "//base:whole_file",
        "//base:zmq",
    ],
)

# Checks and loads the keys of nodes and routers.
cc_library(
    name = "key_settings",
    srcs = ["key_settings.c"],
    hdrs = ["key_settings.h"],
    visibility = [":users"],
    deps = [
        ":key",
        ":net",
        "//base",
        "//base:log",
        "//base:settings",
    ],
)

# Tells how the handshakes of a socket end.
cc_library(
    name = "handshakes",
    srcs = ["handshakes.c"],
    hdrs = ["handshakes.h"],
    visibility = ["//tests/unit/net:__pkg__"],
    deps = [
        "//base:zmq",
    ],
)

# Creates all ZeroMQ sockets.
cc_library(
    name = "socket",
    srcs = ["socket.c"],
    hdrs = ["socket.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":key",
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
        ":handshakes",
        ":key",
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
    srcs = [
        "gate.c",
        "gate.h",
        "net.c",
    ],
    hdrs = ["net.h"],
    visibility = [":users"],
    deps = [
        ":address",
        ":backlog",
        ":dial",
        ":handshakes",
        ":key",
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
        ":handshakes",
        ":key",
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
