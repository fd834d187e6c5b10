load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

# Tests plant bugs in these files.
exports_files(
    [
        "body.c",
        "bundle.c",
        "changes.c",
        "confirm.c",
        "cover.c",
        "envelope.c",
        "forward.c",
        "host_lists.c",
        "op.c",
        "relay.c",
        "routers.c",
        "skim.c",
        "waits.c",
    ],
    visibility = ["//tests:__subpackages__"],
)

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//admin/devcluster/...",
        "//benchmarks/...",
        "//lib/access",
        "//lib/monitor",
        "//lib/net/...",
        "//lib/collection",
        "//lib/value",
        "//ring/balancer",
        "//ring/cluster/...",
        "//ring/order",
        "//router/...",
        "//shard/...",
        "-//shard/move/...",
        "-//shard/store/...",
        "-//shard/txn/...",
        "//tests/...",
    ],
)

# Operation lists, log entries and answers: one encoding from the client to the state. Pure.
cc_library(
    name = "op",
    srcs = [
        "changes.c",
        "confirm.c",
        "cover.c",
        "indexes.c",
        "op.c",
        "round.c",
        "waits.c",
    ],
    hdrs = [
        "changes.h",
        "confirm.h",
        "cover.h",
        "indexes.h",
        "loader.h",
        "op.h",
        "owed.h",
        "scan.h",
        "ranges.h",
        "round.h",
        "statistics.h",
        "superseded.h",
        "waits.h",
    ],
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["ops.def"],
    visibility = [":users"],
    deps = ["//lib/base"],
)

# Picks single operations out of unchecked requests, for statistics. Pure.
cc_library(
    name = "skim",
    srcs = ["skim.c"],
    hdrs = ["skim.h"],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [":op"],
)

# The head of every message, and which messages a receiver accepts. Pure.
cc_library(
    name = "envelope",
    srcs = [
        "dedup.c",
        "envelope.c",
    ],
    hdrs = [
        "dedup.h",
        "envelope.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = ["//lib/base"],
)

# Batches of published messages. Pure.
cc_library(
    name = "relay",
    srcs = ["relay.c"],
    hdrs = ["relay.h"],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = ["//lib/base"],
)

# Keyspace notifications, and a process's session with the sequencer. Pure.
cc_library(
    name = "publisher",
    srcs = [
        "keyspace.c",
        "publisher.c",
    ],
    hdrs = [
        "keyspace.h",
        "publisher.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":op",
        ":proto",
        ":relay",
        "//lib/base",
    ],
)

# Tables of subscriber counts, and their copies on relays and routers. Pure.
cc_library(
    name = "topics",
    srcs = [
        "topic_sync.c",
        "topics.c",
    ],
    hdrs = [
        "topic_sync.h",
        "topics.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":relay",
        "//lib/base",
    ],
)

# The bodies, unpacked into an arena, bundles of them, and their paths through proxies. Pure.
cc_library(
    name = "body",
    srcs = [
        "body.c",
        "bundle.c",
        "forward.c",
        "paths.c",
    ],
    hdrs = [
        "body.h",
        "bundle.h",
        "forward.h",
        "paths.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":envelope",
        ":proto",
        "//lib/base",
    ],
)

# The rules for the reports of routers. Pure.
cc_library(
    name = "routers",
    srcs = [
        "host_lists.c",
        "routers.c",
    ],
    hdrs = [
        "host_lists.h",
        "routers.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":proto",
        "//lib/base",
    ],
)

# The errors of Redis commands that stand for a code. Pure.
cc_library(
    name = "replies",
    srcs = ["replies.c"],
    hdrs = ["replies.h"],
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["replies.def"],
    visibility = [":users"],
    deps = ["//lib/base"],
)

# The codes for what keeps a node, a change or a service from working.
cc_library(
    name = "troubles",
    srcs = ["troubles.c"],
    hdrs = ["troubles.h"],
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["troubles.def"],
    visibility = [
        ":users",
        "//shard/move:__pkg__",
    ],
    deps = ["//lib/base"],
)

# The counters that have fields in the messages of STATUS.
cc_library(
    name = "status_counters",
    hdrs = ["status_counters.h"],
    visibility = [":users"],
)

genrule(
    name = "proto_generate",
    srcs = [
        "backup.proto",
        "change.proto",
        "forward.proto",
        "map.proto",
        "relay.proto",
        "routers.proto",
        "snapshot.proto",
        "torc.proto",
        "usage.proto",
    ],
    outs = [
        "backup.pb-c.c",
        "backup.pb-c.h",
        "change.pb-c.c",
        "change.pb-c.h",
        "forward.pb-c.c",
        "forward.pb-c.h",
        "map.pb-c.c",
        "map.pb-c.h",
        "relay.pb-c.c",
        "relay.pb-c.h",
        "routers.pb-c.c",
        "routers.pb-c.h",
        "snapshot.pb-c.c",
        "snapshot.pb-c.h",
        "torc.pb-c.c",
        "torc.pb-c.h",
        "usage.pb-c.c",
        "usage.pb-c.h",
    ],
    # The root of this repository is not "." when another workspace builds libtorc.
    cmd = "protoc-c --proto_path=$$(dirname $$(dirname $$(dirname $(location torc.proto)))) --c_out=$(RULEDIR)/../.. $(SRCS)",
)

# The schema as generated C code. The generator's code does not meet our warnings and checks.
cc_library(
    name = "proto",
    srcs = [
        "backup.pb-c.c",
        "change.pb-c.c",
        "forward.pb-c.c",
        "map.pb-c.c",
        "relay.pb-c.c",
        "routers.pb-c.c",
        "snapshot.pb-c.c",
        "torc.pb-c.c",
        "usage.pb-c.c",
    ],
    hdrs = [
        "backup.pb-c.h",
        "change.pb-c.h",
        "forward.pb-c.h",
        "map.pb-c.h",
        "relay.pb-c.h",
        "routers.pb-c.h",
        "snapshot.pb-c.h",
        "torc.pb-c.h",
        "usage.pb-c.h",
    ],
    copts = [
        "-w",
        "-DNDEBUG",
    ],
    visibility = [":users"],
    deps = ["//lib/base:protobuf_c"],
)
