load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")

package(default_visibility = ["//visibility:private"])

# For a torc-shard with a planted bug.
exports_files(
    ["main.c"],
    visibility = ["//tests:__subpackages__"],
)

cc_library(
    name = "config",
    srcs = ["config.c"],
    hdrs = ["config.h"],
    visibility = [
        "//admin/configure/config:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base:cgroup",
        "//lib/base:log",
        "//lib/base:settings",
        "//ring/cluster:map",
        "//lib/net:address",
        "//lib/net:key_settings",
        "//shard/settings",
    ],
)

cc_library(
    name = "format",
    srcs = ["format.c"],
    hdrs = ["format.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        "//lib/net:key",
        "//shard/store/driver:directory",
        "//shard/store/driver:rocks",
    ],
)

cc_library(
    name = "disk",
    srcs = ["disk.c"],
    hdrs = ["disk.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        ":refusal",
        "//lib/base",
        "//lib/base:log",
        "//lib/monitor",
        "//shard/node",
        "//shard/store/driver:storage_thread",
    ],
)

cc_library(
    name = "access",
    srcs = [
        "access_file.c",
        "audit.c",
    ],
    hdrs = [
        "access_file.h",
        "audit.h",
        "caller.h",
    ],
    deps = [
        "//lib/net",
        ":config",
        "//lib/access",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:uv",
        "//shard/node",
        "//shard/store/driver:note",
    ],
)

# The answers that need no core.
cc_library(
    name = "answer",
    srcs = ["answer.c"],
    hdrs = ["answer.h"],
    deps = [
        "//lib/base",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/net",
        "//lib/net:caller",
        "//shard/store/log:superblock",
        "//lib/wire:envelope",
        "//lib/wire:proto",
    ],
)

# Applies the settings that the cluster stores, and keeps them in a file.
cc_library(
    name = "stored",
    srcs = ["stored.c"],
    hdrs = ["stored.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:settings",
        "//lib/base:uv",
        "//ring/cluster:map",
        "//ring/cluster/driver:follower",
        "//lib/monitor/driver",
        "//shard/store/driver:note",
    ],
)

cc_library(
    name = "processors",
    srcs = ["processors.c"],
    hdrs = ["processors.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base:cgroup",
        "//lib/base:cpus",
        "//shard/move:pace",
    ],
)

cc_library(
    name = "busy_beacons",
    srcs = ["busy_beacons.c"],
    hdrs = ["busy_beacons.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//lib/base:system",
        "//lib/base:thread",
    ],
)

cc_library(
    name = "read_probe",
    srcs = ["read_probe.c"],
    hdrs = ["read_probe.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//shard/store/driver:readers",
    ],
)

# Has the cluster replace the replicas of a damaged node, and empties the node's data directory.
cc_library(
    name = "rebuild",
    srcs = ["rebuild.c"],
    hdrs = ["rebuild.h"],
    deps = [
        ":config",
        "//lib/base",
        "//lib/base:log",
        "//lib/net:call",
        "//shard/node",
        "//shard/store/driver:background",
        "//shard/store/driver:damage",
        "//shard/store/driver:directory",
        "//shard/store/driver:note",
        "//shard/store/driver:renewal",
        "//shard/store/driver:rocks",
    ],
)

cc_library(
    name = "identity",
    srcs = ["identity.c"],
    hdrs = ["identity.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        ":format",
        ":rebuild",
        "//lib/base:log",
        "//shard/node",
        "//shard/store/driver:directory",
    ],
)

# Runs instead of a node whose state is damaged.
cc_library(
    name = "refusal",
    srcs = ["refusal.c"],
    hdrs = ["refusal.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":access",
        ":answer",
        ":config",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:uv",
        "//lib/base:whole_file",
        "//lib/monitor/driver",
        "//lib/net",
        ":rebuild",
        "//shard/store/driver:damage",
        "//shard/store/driver:directory",
        "//shard/store/driver:renewal",
        "//shard/store/driver:rocks",
        "//shard/store/log:superblock",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//lib/wire:proto",
        "//lib/wire:troubles",
    ],
)

# Keeps the note of the node's part in a recovery from a lost majority.
cc_library(
    name = "recovery_file",
    srcs = ["recovery_file.c"],
    hdrs = ["recovery_file.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        "//lib/base",
        "//lib/base:log",
        "//shard/node",
        "//shard/store/driver:note",
    ],
)

# The files by which nodes recognize an older copy of a data directory.
cc_library(
    name = "lineage_files",
    srcs = ["lineage_files.c"],
    hdrs = ["lineage_files.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:thread",
        "//shard/node",
        "//shard/store/driver:note",
    ],
)

# The mark of a data directory that is an older copy.
cc_library(
    name = "older_copy",
    srcs = ["older_copy.c"],
    hdrs = ["older_copy.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        "//lib/base",
        "//lib/base:log",
        "//shard/node",
        "//shard/store/driver:note",
    ],
)

# A node that gives up its first map, and is made empty for another.
cc_library(
    name = "renewal",
    srcs = ["renewal.c"],
    hdrs = ["renewal.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        ":format",
        ":lineage_files",
        ":older_copy",
        ":recovery_file",
        ":stored",
        "//lib/base:log",
        "//shard/node",
        "//shard/store/driver:directory",
        "//shard/store/driver:note",
        "//shard/store/driver:renewal",
    ],
)

cc_library(
    name = "storage",
    srcs = ["storage.c"],
    hdrs = ["storage.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        ":lineage_files",
        ":processors",
        ":rebuild",
        ":refusal",
        "//lib/base",
        "//lib/base:descriptors",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:thread",
        "//lib/base:uv",
        "//shard/node",
        "//shard/store/driver:directory",
        "//shard/store/driver:file_device",
        "//shard/store/driver:full_disk",
        "//shard/store/driver:rocks",
        "//shard/store/driver:storage_thread",
        "//shard/store/state:cache",
        "//shard/store/state:gather",
        "//shard/store/state:kv",
        "//shard/store/log",
    ],
)

# Logs how the node and the cluster change.
cc_library(
    name = "events",
    srcs = [
        "events.c",
        "map_events.c",
        "router_events.c",
    ],
    hdrs = [
        "events.h",
        "map_events.h",
        "router_events.h",
    ],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//ring/balancer",
        "//lib/base",
        "//lib/base:log",
        "//lib/monitor",
        "//lib/monitor/driver:pacing_log",
        "//ring/cluster",
        "//ring/plan/nodes",
        "//shard/node",
    ],
)

cc_library(
    name = "host",
    srcs = ["host.c"],
    hdrs = ["host.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":access",
        ":answer",
        ":busy_beacons",
        ":config",
        ":disk",
        ":events",
        ":identity",
        ":processors",
        ":read_probe",
        ":recovery_file",
        ":refusal",
        ":renewal",
        ":storage",
        ":stored",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:uv",
        "//lib/monitor/driver",
        "//lib/net",
        "//lib/net:tcp",
        "//shard/node",
        "//shard/store/driver:note",
        "//shard/store/state:cache",
    ],
)

cc_binary(
    name = "torc-shard",
    srcs = ["main.c"],
    # RocksDB counts its work in thread-local variables. From its shared library each access to one is a
    # call, which costs a twentieth of a write. --as-needed drops that library, which the deps name later.
    linkopts = [
        "-l:librocksdb.a",
        "-lbz2",
        "-lsnappy",
        "-lz",
        "-lzstd",
        "-Wl,--as-needed",
    ],
    visibility = [
        "//admin:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":access",
        ":config",
        ":format",
        ":host",
        ":identity",
        ":rebuild",
        "//lib/base:commit",
        "//lib/base:heap",
        "//lib/base:log",
        "//lib/base:program",
        "//lib/base:scheduling",
        "//lib/monitor/driver",
        "//lib/net:process_id",
    ],
)
