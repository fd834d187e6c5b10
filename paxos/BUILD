load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//benchmarks/...",
        "//ring/cluster/...",
        "//shard/...",
        "-//shard/move/...",
        "-//shard/store/...",
        "-//shard/txn/...",
        "//tests/...",
    ],
)

SOURCES = glob([
    "*.c",
    "*/*.c",
    "*/*_int.h",
]) + ["shared/protocol.h"]

HEADERS = [
    "consensus.h",
    "members.h",
    "multipaxos/paxos.h",
    "mutant.h",
    "protocols.h",
    "raft/raft.h",
    "shared/messages.h",
    "shared/quorum.h",
    "shared/window.h",
]

exports_files(
    [
        "consensus.h",
        "members.h",
    ],
    visibility = ["//tests/unit/paxos:__pkg__"],
)

# tests/sim/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = SOURCES,
    visibility = ["//tests/sim/models:__pkg__"],
)

# One replica of one replicated log, behind consensus.h. Pure: no I/O.
cc_library(
    name = "paxos",
    srcs = SOURCES,
    hdrs = HEADERS,
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = ["//lib/base"],
)

# Only the types of the interface, for code that works with either library or needs neither.
cc_library(
    name = "interface",
    hdrs = [
        "consensus.h",
        "members.h",
    ],
    visibility = [
        "//ring/cluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = ["//lib/base"],
)

# The same library with a switch for each rule of the protocol. A switch breaks its rule, so that tests can
# show that they notice.
cc_library(
    name = "paxos_mutants",
    testonly = True,
    srcs = SOURCES,
    hdrs = HEADERS,
    copts = TORC_CORE_COPTS,
    defines = ["TORC_MUTANTS"],
    # The linker can wrap only functions that it links itself.
    linkstatic = True,
    visibility = ["//tests/sim/planted:__pkg__"],
    deps = ["//lib/base"],
    alwayslink = True,
)
