load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//benchmarks/...",
        "//shard/driver/...",
        "//tests/...",
    ],
)

cc_library(
    name = "pthread",
    linkopts = ["-lpthread"],
)

# Lets a write wait until the disk has room.
cc_library(
    name = "full_disk",
    srcs = ["full_disk.c"],
    hdrs = ["full_disk.h"],
    visibility = [":users"],
    deps = [
        ":background",
        "//lib/base:log",
    ],
)

# The log's device over files.
cc_library(
    name = "file_device",
    srcs = ["file_device.c"],
    hdrs = ["file_device.h"],
    visibility = [":users"],
    deps = [
        ":full_disk",
        "//lib/base",
        "//lib/base:log",
        "//shard/store/log:device",
    ],
)

# A node's data directory: format, lock, open.
cc_library(
    name = "directory",
    srcs = ["directory.c"],
    hdrs = ["directory.h"],
    visibility = [":users"],
    deps = [
        ":file_device",
        "//lib/base",
        "//shard/store/log:device",
        "//shard/store/log:superblock",
    ],
)

# A small file with a checksum, replaced atomically.
cc_library(
    name = "note",
    srcs = ["note.c"],
    hdrs = ["note.h"],
    visibility = [":users"],
    deps = [
        "//lib/base",
        "//lib/base:whole_file",
    ],
)

# The file that records damage of the state.
cc_library(
    name = "damage",
    srcs = ["damage.c"],
    hdrs = ["damage.h"],
    visibility = [":users"],
    deps = ["//lib/base:whole_file"],
)

# The file that records that a node gave up its first map, and the reset of its log and state.
cc_library(
    name = "renewal",
    srcs = ["renewal.c"],
    hdrs = ["renewal.h"],
    visibility = [":users"],
    deps = [
        ":directory",
        ":note",
        "//lib/base",
        "//lib/base:whole_file",
        "//shard/store/log",
        "//shard/store/log:device",
        "//shard/store/log:superblock",
    ],
)

# The only thread that writes and syncs the log.
cc_library(
    name = "storage_thread",
    srcs = ["storage_thread.c"],
    hdrs = ["storage_thread.h"],
    visibility = [":users"],
    deps = [
        ":pthread",
        "//lib/base",
        "//lib/base:system",
        "//lib/base:thread",
        "//shard/store/log",
    ],
)

# RocksDB has its version only in a header for C++. That header lies beside the one that the compiler finds for C.
genrule(
    name = "version_header",
    outs = ["rocksdb_version.h"],
    cmd = "header=$$(echo '#include <rocksdb/c.h>' | $(CC) -M -x c - | grep -o '[^ ]*/rocksdb/c.h') && " +
          "grep '^#define ROCKSDB_MAJOR ' $${header%/*}/version.h >$@",
    toolchains = ["@bazel_tools//tools/cpp:current_cc_toolchain"],
)

cc_library(
    name = "rocksdb_version",
    hdrs = ["rocksdb_version.h"],
)

# The options of every read of RocksDB.
cc_library(
    name = "read_options",
    hdrs = ["read_options.h"],
    deps = ["//lib/base:rocksdb"],
)

# A thread that works beside the loop.
cc_library(
    name = "background",
    srcs = ["background.c"],
    hdrs = ["background.h"],
    visibility = [":users"],
    deps = [
        ":pthread",
        "//lib/base",
        "//lib/base:system",
        "//lib/base:thread",
    ],
)

# Threads that read the state's files for the loop.
cc_library(
    name = "readers",
    srcs = ["readers.c"],
    hdrs = ["readers.h"],
    visibility = [":users"],
    deps = [
        ":background",
        "//lib/base",
        "//lib/base:system",
        "//lib/base:thread",
    ],
)

# Reads a table file of RocksDB block by block.
cc_library(
    name = "table",
    srcs = ["table.c"],
    hdrs = ["table.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//lib/base:lz4",
    ],
)

# Finds and verifies RocksDB's list of files.
cc_library(
    name = "manifest",
    srcs = ["manifest.c"],
    hdrs = ["manifest.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
    ],
)

# Reads all of RocksDB's files in the background.
cc_library(
    name = "scrubber",
    srcs = ["scrubber.c"],
    hdrs = ["scrubber.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":background",
        ":manifest",
        ":table",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:rocksdb",
        "//lib/base:system",
    ],
)

# Chooses the range of keys whose compaction pays.
cc_library(
    name = "dead_range",
    srcs = ["dead_range.c"],
    hdrs = ["dead_range.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
    ],
)

# Estimates the dead bytes of each file.
cc_library(
    name = "dead_rows",
    srcs = ["dead_rows.c"],
    hdrs = ["dead_rows.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":background",
        ":dead_range",
        ":read_options",
        ":table",
        "//lib/base",
        "//lib/base:rocksdb",
    ],
)

# Starts compactions of dead bytes, and prevents those that may not fit on the disk.
cc_library(
    name = "compactor",
    srcs = ["compactor.c"],
    hdrs = ["compactor.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":background",
        ":dead_rows",
        ":full_disk",
        ":read_options",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:rocksdb",
        "//lib/base:system",
        "//lib/base:thread",
        "//shard/store/state:kv",
    ],
)

# The store_kv of a node, on RocksDB. The loader writes sorted rows into files that RocksDB ingests.
cc_library(
    name = "rocks",
    srcs = glob(["rocks*.c"]) + glob(["loader.*"]) + ["rocks_int.h"],
    hdrs = ["rocks.h"],
    visibility = [":users"],
    deps = [
        ":absent_keys",
        ":background",
        ":compactor",
        ":full_disk",
        ":pthread",
        ":read_options",
        ":readers",
        ":rocksdb_version",
        ":scrubber",
        ":table",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:rocksdb",
        "//lib/base:thread",
        "//shard/store/state:intake",
        "//shard/store/state:kv",
        "//shard/store/state:kv_int",
    ],
)

# The latest keys for which RocksDB had no row.
cc_library(
    name = "absent_keys",
    srcs = ["absent_keys.c"],
    hdrs = ["absent_keys.h"],
    visibility = ["//tests/unit/shard/store/driver:__pkg__"],
    deps = ["//lib/base"],
)

# tests/sim/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//tests/sim/models:__pkg__"],
)
