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
        "//admin/config:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base:cgroup",
        "//base:log",
        "//base:settings",
        "//cluster:map",
        "//net:address",
        "//net:key_settings",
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
        "//net:key",
        "//store/driver:directory",
        "//store/driver:rocks",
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
        "//base",
        "//base:log",
        "//monitor",
        "//shard/node",
        "//store/driver:storage_thread",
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
        "//net",
        ":config",
        "//access",
        "//base",
        "//base:log",
        "//base:uv",
        "//shard/node",
        "//store/driver:note",
    ],
)

# The answers that need no core.
cc_library(
    name = "answer",
    srcs = ["answer.c"],
    hdrs = ["answer.h"],
    deps = [
        "//base",
        "//base:log",
        "//net",
        "//store/log:superblock",
        "//wire:envelope",
        "//wire:proto",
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
        "//base",
        "//base:log",
        "//base:settings",
        "//base:uv",
        "//cluster:map",
        "//cluster/driver:follower",
        "//monitor/driver",
        "//store/driver:note",
    ],
)

cc_library(
    name = "processors",
    srcs = ["processors.c"],
    hdrs = ["processors.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//base:cgroup",
        "//move:pace",
    ],
)

# Has the cluster replace the replicas of a damaged node, and empties the node's data directory.
cc_library(
    name = "rebuild",
    srcs = ["rebuild.c"],
    hdrs = ["rebuild.h"],
    deps = [
        ":config",
        "//base",
        "//base:log",
        "//net:call",
        "//shard/node",
        "//store/driver:background",
        "//store/driver:damage",
        "//store/driver:directory",
        "//store/driver:note",
        "//store/driver:renewal",
        "//store/driver:rocks",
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
        "//base:log",
        "//shard/node",
        "//store/driver:directory",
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
        "//base",
        "//base:log",
        "//base:uv",
        "//base:wording",
        "//monitor/driver",
        "//net",
        ":rebuild",
        "//store/driver:damage",
        "//store/driver:directory",
        "//store/driver:renewal",
        "//store/driver:rocks",
        "//store/log:superblock",
        "//wire:body",
        "//wire:envelope",
        "//wire:proto",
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
        "//base",
        "//base:log",
        "//shard/node",
        "//store/driver:note",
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
        "//base",
        "//base:log",
        "//shard/node",
        "//store/driver:note",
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
        ":older_copy",
        ":recovery_file",
        ":stored",
        "//base:log",
        "//shard/node",
        "//store/driver:directory",
        "//store/driver:note",
        "//store/driver:renewal",
    ],
)

cc_library(
    name = "storage",
    srcs = ["storage.c"],
    hdrs = ["storage.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":config",
        ":rebuild",
        ":refusal",
        "//base",
        "//base:descriptors",
        "//base:log",
        "//base:thread",
        "//base:uv",
        "//shard/node",
        "//store/driver:directory",
        "//store/driver:full_disk",
        "//store/driver:rocks",
        "//store/driver:storage_thread",
        "//store/state:cache",
        "//store/state:gather",
        "//store/state:kv",
        "//store/log",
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
        "//balancer",
        "//base",
        "//base:log",
        "//cluster",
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
        ":config",
        ":disk",
        ":events",
        ":identity",
        ":processors",
        ":recovery_file",
        ":refusal",
        ":renewal",
        ":storage",
        ":stored",
        "//base",
        "//base:log",
        "//base:uv",
        "//monitor/driver",
        "//net",
        "//shard/node",
        "//store/driver:note",
        "//store/state:cache",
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
        "//base:commit",
        "//base:heap",
        "//base:log",
        "//base:program",
        "//base:scheduling",
        "//monitor/driver",
        "//net:process_id",
    ],
)
