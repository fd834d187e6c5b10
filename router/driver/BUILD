load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "config",
    srcs = ["config.c"],
    hdrs = ["config.h"],
    visibility = [
        "//admin/configure/config:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":unix_socket",
        "//lib/base:cgroup",
        "//lib/base:log",
        "//lib/base:settings",
        "//lib/net:address",
        "//lib/net:key_settings",
        "//lib/wire:routers",
        "//ring/cluster:map",
        "//router/courier",
        "//router/settings",
        "//router/tls",
    ],
)

# The addresses that cluster and Sentinel clients get.
cc_library(
    name = "announced",
    srcs = ["announced.c"],
    hdrs = ["announced.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/net:address",
        "//lib/wire:routers",
    ],
)

# The file of a Unix socket.
cc_library(
    name = "unix_socket",
    srcs = ["unix_socket.c"],
    hdrs = ["unix_socket.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//lib/net:tcp",
    ],
)

# The socket to which clients connect.
cc_library(
    name = "listener",
    srcs = ["listener.c"],
    hdrs = ["listener.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":unix_socket",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:uv",
        "//lib/net:tcp",
    ],
)

# Keeps the TLS files loaded.
cc_library(
    name = "certificate",
    srcs = ["certificate.c"],
    hdrs = ["certificate.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:uv",
        "//router/tls",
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
        "//lib/base",
        "//lib/base:log",
        "//lib/base:uv",
        "//lib/net:tcp",
        "//router/tls",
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
        "//lib/base",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:uv",
        "//lib/monitor",
        "//lib/net:address",
        "//router",
        "//router/tls",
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
        "//lib/base:descriptors",
        "//lib/base:log",
        "//lib/monitor/driver",
        "//ring/cluster/driver:follower",
        "//router",
    ],
)

# Remembers nodes for the next start.
cc_library(
    name = "known_nodes",
    srcs = ["known_nodes.c"],
    hdrs = ["known_nodes.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:uv",
        "//lib/net:address",
        "//router/courier",
    ],
)

# Logs logins, denials and administrative commands.
cc_library(
    name = "audit",
    srcs = ["audit.c"],
    hdrs = ["audit.h"],
    deps = [
        "//lib/base:log",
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
        "//lib/base:log",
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
        "//lib/base",
        "//lib/monitor",
        "//lib/monitor:clients",
        "//lib/wire:routers",
        "//router",
        "//router/courier",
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
        ":clients",
        ":config",
        ":events",
        ":known_nodes",
        ":reporter",
        ":stored",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:settings",
        "//lib/base:system",
        "//lib/base:uv",
        "//lib/monitor/driver",
        "//lib/monitor/driver:pacing_log",
        "//lib/net",
        "//lib/net:address",
        "//lib/wire:envelope",
        "//router",
        "//router/courier",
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
        "//lib/base:commit",
        "//lib/base:heap",
        "//lib/base:log",
        "//lib/base:scheduling",
        "//lib/base:settings",
        "//lib/monitor/driver",
        "//lib/net:process_id",
    ],
)
