load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "config",
    srcs = ["config.c"],
    hdrs = ["config.h"],
    visibility = [
        "//admin/config:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base:cgroup",
        "//base:log",
        "//base:settings",
        "//cluster:map",
        "//net:key_settings",
        "//router/courier",
        "//router/settings",
        "//tls",
        "//wire:routers",
    ],
)

# The addresses that cluster and Sentinel clients get.
cc_library(
    name = "announced",
    srcs = ["announced.c"],
    hdrs = ["announced.h"],
    visibility = ["//tests:__subpackages__"],
    deps = ["//wire:routers"],
)

# The socket to which clients connect.
cc_library(
    name = "listener",
    srcs = ["listener.c"],
    hdrs = ["listener.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//base",
        "//base:log",
        "//base:uv",
        "//net:tcp",
    ],
)

# Keeps the TLS files loaded.
cc_library(
    name = "certificate",
    srcs = ["certificate.c"],
    hdrs = ["certificate.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//base",
        "//base:log",
        "//base:uv",
        "//tls",
    ],
)

# Clients of the TLS port before the core knows them.
cc_library(
    name = "handshakes",
    srcs = ["handshakes.c"],
    hdrs = ["handshakes.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":certificate",
        "//base",
        "//base:log",
        "//base:uv",
        "//net:tcp",
        "//tls",
    ],
)

# The sockets of connected clients.
cc_library(
    name = "clients",
    srcs = ["clients.c"],
    hdrs = ["clients.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":handshakes",
        ":listener",
        "//base",
        "//base:log",
        "//base:uv",
        "//monitor",
        "//router",
        "//tls",
    ],
)

# Hands the settings to the core, also those that the cluster stores.
cc_library(
    name = "stored",
    srcs = ["stored.c"],
    hdrs = ["stored.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":clients",
        ":config",
        "//base:descriptors",
        "//base:log",
        "//cluster/driver:follower",
        "//monitor/driver",
        "//router",
    ],
)

# Logs logins, denials and administrative commands.
cc_library(
    name = "audit",
    srcs = ["audit.c"],
    hdrs = ["audit.h"],
    deps = [
        "//base:log",
        "//router",
    ],
)

# Logs silent nodes, unreachable shards and timeouts.
cc_library(
    name = "events",
    srcs = ["events.c"],
    hdrs = ["events.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//base:log",
        "//router/courier",
    ],
)

# Tells the nodes about this router.
cc_library(
    name = "reporter",
    srcs = ["reporter.c"],
    hdrs = ["reporter.h"],
    deps = [
        ":clients",
        ":config",
        "//base",
        "//router",
        "//router/courier",
        "//wire:routers",
    ],
)

cc_library(
    name = "host",
    srcs = ["host.c"],
    hdrs = ["host.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":announced",
        ":audit",
        ":config",
        ":clients",
        ":events",
        ":reporter",
        ":stored",
        "//base",
        "//base:log",
        "//base:settings",
        "//base:uv",
        "//monitor/driver",
        "//net",
        "//net:address",
        "//router",
        "//router/courier",
        "//wire:envelope",
    ],
)

cc_binary(
    name = "torc-router",
    srcs = ["main.c"],
    visibility = [
        "//admin:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":announced",
        ":config",
        ":host",
        ":stored",
        "//base:commit",
        "//base:heap",
        "//base:log",
        "//base:scheduling",
        "//base:settings",
        "//monitor/driver",
        "//net:process_id",
    ],
)
