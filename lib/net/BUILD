load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//admin/devcluster/...",
        "//benchmarks/...",
        "//lib/http",
        "//lib/monitor/driver",
        "//router/driver/...",
        "//router/libtorc/driver/...",
        "//shard/driver/...",
        "//tests/...",
    ],
)

# Reads, writes and checks addresses.
cc_library(
    name = "address",
    srcs = ["address.c"],
    hdrs = ["address.h"],
    visibility = [":users"],
    deps = ["//lib/base"],
)

# Listening sockets for RESP and HTTP.
cc_library(
    name = "tcp",
    srcs = ["tcp.c"],
    hdrs = ["tcp.h"],
    visibility = [":users"],
    deps = [
        ":address",
        "//lib/base",
        "//lib/base:uv",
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
        "//lib/base",
        "//lib/base:text",
        "//lib/base:whole_file",
        "//lib/base:zmq",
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
        "//lib/base",
        "//lib/base:log",
        "//lib/base:settings",
    ],
)

# Tells how the handshakes of a socket end.
cc_library(
    name = "handshakes",
    srcs = ["handshakes.c"],
    hdrs = ["handshakes.h"],
    visibility = ["//tests/unit/lib/net:__pkg__"],
    deps = [
        "//lib/base:zmq",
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
        "//lib/base",
        "//lib/base:system",
        "//lib/base:zmq",
    ],
)

# Looks up host names in threads.
cc_library(
    name = "lookup",
    srcs = ["lookup.c"],
    hdrs = ["lookup.h"],
    visibility = [
        "//admin/inspect/stop:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/base:system",
        "//lib/base:thread",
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
        "//lib/base",
        "//lib/base:zmq",
    ],
)

# Asks which node a connection leads to.
cc_library(
    name = "probe",
    srcs = ["probe.c"],
    hdrs = ["probe.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//lib/base:zmq",
        "//lib/wire:envelope",
        "//lib/wire:proto",
    ],
)

# Tells a ROUTER which cluster keys a dialer trusts.
cc_library(
    name = "caller",
    srcs = ["caller.c"],
    hdrs = ["caller.h"],
    visibility = [":users"],
    deps = [
        ":key",
        "//lib/base:zmq",
    ],
)

# Numbers the senders on a ROUTER.
cc_library(
    name = "routes",
    srcs = ["routes.c"],
    hdrs = ["routes.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":backlog",
        ":caller",
        "//lib/base",
    ],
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
        ":caller",
        ":dial",
        ":handshakes",
        ":key",
        ":probe",
        ":routes",
        ":socket",
        ":tcp",
        "//lib/base",
        "//lib/base:uv",
        "//lib/base:zmq",
        "//lib/wire:envelope",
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
        ":caller",
        ":dial",
        ":handshakes",
        ":key",
        ":probe",
        ":socket",
        "//lib/base",
        "//lib/base:system",
        "//lib/base:zmq",
        "//lib/wire:body",
        "//lib/wire:envelope",
    ],
)

cc_library(
    name = "backlog",
    srcs = ["backlog.c"],
    hdrs = ["backlog.h"],
    visibility = ["//tests/unit/lib/net:__pkg__"],
    deps = [
        "//lib/base",
        "//lib/base:zmq",
    ],
)
