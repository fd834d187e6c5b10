package(default_visibility = ["//visibility:private"])
load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_program_test", "torc_unit_test")

# Nets in one loop that record their callbacks.
cc_library(
    name = "endpoint",
    testonly = True,
    srcs = ["endpoint.c"],
    hdrs = ["endpoint.h"],
    visibility = ["//tests/unit:__subpackages__"],
    deps = [
        "//lib/base:criterion",
        "//lib/base:uv",
        "//lib/net",
    ],
)

# ZMTP, byte by byte.
cc_library(
    name = "zmtp",
    testonly = True,
    srcs = ["zmtp.c"],
    hdrs = ["zmtp.h"],
    deps = [
        "//lib/base",
        "//lib/base:criterion",
    ],
)

# A fake name server.
cc_library(
    name = "name_server",
    testonly = True,
    srcs = ["name_server.c"],
    hdrs = ["name_server.h"],
)

torc_unit_test(
    name = "address_test",
    deps = ["//lib/net:address"],
)

torc_unit_test(
    name = "process_id_test",
    deps = [
        "//lib/base:zmq",
        "//lib/net:process_id",
    ],
)

torc_unit_test(
    name = "routes_test",
    deps = ["//lib/net:routes"],
)

torc_unit_test(
    name = "socket_test",
    deps = [
        "//lib/base:zmq",
        "//lib/net:socket",
    ],
)

torc_unit_test(
    name = "lookup_test",
    deps = [
        ":name_server",
        "//lib/net:lookup",
    ],
)

torc_unit_test(
    name = "dial_test",
    size = "medium",
    deps = [
        ":endpoint",
        ":name_server",
        ":zmtp",
        "//lib/net:dial",
    ],
)

torc_unit_test(
    name = "net_test",
    size = "medium",
    deps = [
        ":endpoint",
        "//lib/base:zmq",
    ],
)

torc_unit_test(
    name = "guest_test",
    size = "medium",
    deps = [
        ":endpoint",
        ":zmtp",
        "//lib/base:zmq",
    ],
)

torc_unit_test(
    name = "silence_test",
    size = "medium",
    deps = [
        ":endpoint",
        ":zmtp",
    ],
)

torc_unit_test(
    name = "call_test",
    deps = [
        ":name_server",
        "//lib/base:uv",
        "//lib/net",
        "//lib/net:call",
    ],
)

torc_unit_test(
    name = "probe_test",
    size = "medium",
    deps = [
        ":endpoint",
        ":name_server",
        "//lib/net:call",
        "//lib/net:probe",
    ],
)

# A lost wakeup would be a hang.
torc_program_test(
    name = "stress_test",
    tags = ["unit"],
    deps = [
        "//lib/base:uv",
        "//lib/net",
    ],
)

torc_unit_test(
    name = "backlog_test",
    deps = ["//lib/net:backlog"],
)

torc_unit_test(
    name = "tcp_test",
    deps = ["//lib/net:tcp"],
)

torc_unit_test(
    name = "key_test",
    deps = ["//lib/net:key"],
)

torc_unit_test(
    name = "gate_test",
    size = "medium",
    deps = [
        ":endpoint",
        "//lib/base:zmq",
        "//lib/net:handshakes",
        "//lib/net:socket",
    ],
)

torc_unit_test(
    name = "caller_test",
    deps = [
        ":endpoint",
        "//lib/net:caller",
    ],
)

torc_unit_test(
    name = "cluster_file_test",
    deps = ["//lib/net:key"],
)

torc_unit_test(
    name = "keys_test",
    deps = ["//lib/net:key"],
)

torc_unit_test(
    name = "fields_test",
    deps = ["//lib/net:key"],
)

torc_unit_test(
    name = "small_file_test",
    deps = ["//lib/net:key"],
)

torc_unit_test(
    name = "handshakes_test",
    deps = [
        "//lib/base:zmq",
        "//lib/net:handshakes",
        "//lib/net:socket",
    ],
)

torc_unit_test(
    name = "key_settings_test",
    deps = ["//lib/net:key_settings"],
)
