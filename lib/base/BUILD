load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

# For counters.bzl.
exports_files(
    ["counters.awk"],
    visibility = ["//visibility:public"],
)

# A test plants bugs in this file.
exports_files(
    ["settings_value.c"],
    visibility = ["//tests:__subpackages__"],
)

exports_files(
    [
        "generation.h",
        "version.h",
    ],
    visibility = ["//tests:__subpackages__"],
)

# Every module depends on this library. It is pure, so a core that uses nothing else can do no I/O.
cc_library(
    name = "base",
    srcs = [
        "alloc.c",
        "assert.c",
        "buffer.c",
        "builder.c",
        "decimal.c",
        "glob.c",
        "hash.c",
        "hash_table.c",
        "hash_wide.c",
        "hash_wide.h",
        "hex.c",
        "key.c",
        "mutant.c",
        "number.c",
        "prng.c",
        "status.c",
        "units.c",
        "word.c",
    ],
    hdrs = [
        "advice.h",
        "alloc.h",
        "assert.h",
        "buffer.h",
        "builder.h",
        "bytes.h",
        "counters.h",
        "deadline.h",
        "decimal.h",
        "delay.h",
        "generation.h",
        "glob.h",
        "hash.h",
        "hash_table.h",
        "hex.h",
        "hlc.h",
        "key.h",
        "levels.h",
        "long_turns.h",
        "minmax.h",
        "mutant.h",
        "number.h",
        "prefetch.h",
        "prng.h",
        "search.h",
        "settings_list.h",
        "sift.h",
        "slice.h",
        "status.h",
        "status_list.h",
        "type.h",
        "units.h",
        "version.h",
        "word.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = ["//visibility:public"],
)

# Log lines to a file descriptor. For drivers and tools only.
package_group(
    name = "shells",
    packages = [
        "//admin/...",
        "//admin/main",
        "//benchmarks/...",
        "//ring/cluster/driver",
        "//tools/demo",
        "//admin/devcluster/...",
        "//lib/http",
        "//lib/monitor/driver",
        "//lib/net/...",
        "//router/driver/...",
        "//router/libtorc/driver/...",
        "//shard/driver/...",
        "//shard/store/driver/...",
        "//tests/...",
        "//router/tls",
    ],
)

cc_library(
    name = "log",
    srcs = [
        "conditions.c",
        "hangup.c",
        "log.c",
        "log_journal.c",
        "log_json.c",
        "log_limit.c",
        "log_queue.c",
        "log_recent.c",
        "notify.c",
        "process_events.c",
    ],
    hdrs = [
        "conditions.h",
        "hangup.h",
        "log.h",
        "log_journal.h",
        "log_json.h",
        "log_limit.h",
        "log_queue.h",
        "log_recent.h",
        "notify.h",
        "process_events.h",
    ],
    visibility = [":shells"],
    deps = [
        ":base",
        ":system",
        ":thread",
    ],
)

cc_library(
    name = "thread",
    hdrs = ["thread.h"],
    linkopts = ["-lpthread"],
    visibility = [":shells"],
)

# The system's clocks and random bytes.
cc_library(
    name = "system",
    hdrs = [
        "clock.h",
        "entropy.h",
    ],
    visibility = [":shells"],
    deps = [":base"],
)

# The list of log events, for the manual.
cc_library(
    name = "events",
    textual_hdrs = ["events.def"],
    visibility = ["//tests/rules/reference:__pkg__"],
)

# The limit on open files and sockets. For the servers' main programs.
cc_library(
    name = "descriptors",
    srcs = ["descriptors.c"],
    hdrs = ["descriptors.h"],
    visibility = [
        "//admin/client:__pkg__",
        "//admin/client/cut:__pkg__",
        "//router/driver:__pkg__",
        "//shard/driver:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [":log"],
)

# The limits of a container on memory and processors.
cc_library(
    name = "cgroup",
    srcs = ["cgroup.c"],
    hdrs = ["cgroup.h"],
    visibility = [":shells"],
    deps = [":base"],
)

# The CPUs of this process, and their idle time.
cc_library(
    name = "cpus",
    srcs = ["cpus.c"],
    hdrs = ["cpus.h"],
    visibility = [":shells"],
    deps = [":cgroup"],
)

# Text files as users save them.
cc_library(
    name = "text",
    srcs = ["text.c"],
    hdrs = ["text.h"],
    visibility = [":shells"],
    deps = [":base"],
)

# The scheduling policy of threads. For the servers' main programs.
cc_library(
    name = "scheduling",
    srcs = ["scheduling.c"],
    hdrs = ["scheduling.h"],
    visibility = [
        "//router/driver:__pkg__",
        "//shard/driver:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [":log"],
)

# The options that all programs have in common.
cc_library(
    name = "program",
    srcs = ["program.c"],
    hdrs = ["program.h"],
    visibility = [":shells"],
    deps = [":base"],
)

genrule(
    name = "commit_generate",
    outs = ["commit.c"],
    cmd = "commit=$$(sed -n 's/^STABLE_TORC_COMMIT //p' bazel-out/stable-status.txt) && " +
          "printf 'const char base_program_commit[] = \"%s\";\\n' \"$${commit:-unknown}\" >$@",
    stamp = 1,
)

# The commit that --version shows (tools/commit.sh). Each commit relinks whatever depends on this library, so
# only a cc_binary may name it, and never a library or a test.
cc_library(
    name = "commit",
    srcs = ["commit.c"],
    linkstatic = True,
    visibility = [
        "//admin:__pkg__",
        "//tools/demo:__pkg__",
        "//router/driver:__pkg__",
        "//shard/driver:__pkg__",
    ],
    alwayslink = True,
)

# Reads a file, and writes one that a crash leaves whole. For drivers and tools only.
cc_library(
    name = "whole_file",
    srcs = ["whole_file.c"],
    hdrs = ["whole_file.h"],
    visibility = [":shells"],
    deps = [":base"],
)

# Settings files and --set, from one table of settings. For drivers and tools only.
cc_library(
    name = "settings",
    srcs = [
        "settings.c",
        "settings_int.h",
        "settings_start.c",
        "settings_stored.c",
        "settings_value.c",
        "settings_yaml.c",
    ],
    hdrs = [
        "settings.h",
        "settings_stored.h",
    ],
    visibility = [":shells"],
    deps = [
        ":base",
        ":log",
        ":program",
        ":yaml",
        ":text",
    ],
)

# An optimised build lets the linker drop unreferenced sections. Only the Criterion library refers to the
# tests, so the linker would drop them, and a suite without tests passes. The second option keeps them.
cc_library(
    name = "criterion",
    linkopts = [
        "-lcriterion",
        "-Wl,--no-gc-sections",
    ],
    visibility = ["//tests:__subpackages__"],
)

# For sanitizers, which bring their own heap.
config_setting(
    name = "libc_heap",
    values = {"define": "heap=libc"},
)

# The heap of the servers: jemalloc. For their main programs.
cc_library(
    name = "heap",
    srcs = ["heap.c"],
    hdrs = ["heap.h"],
    linkopts = select({
        ":libc_heap": [],
        "//conditions:default": ["-ljemalloc"],
    }),
    visibility = [
        "//router/driver:__pkg__",
        "//shard/driver:__pkg__",
        "//tests:__subpackages__",
    ],
    alwayslink = True,
)

cc_library(
    name = "zmq",
    linkopts = ["-lzmq"],
    visibility = [
        "//lib/net:__pkg__",
        "//router/driver:__pkg__",
        "//tests/cluster/configure/access:__pkg__",
        "//tests/cluster/router/requesters:__pkg__",
        "//tests/unit/lib/net:__pkg__",
    ],
)

cc_library(
    name = "lz4",
    linkopts = ["-llz4"],
    visibility = ["//shard/store/driver:__pkg__"],
)

cc_library(
    name = "rocksdb",
    linkopts = ["-lrocksdb"],
    visibility = ["//shard/store/driver:__pkg__"],
)

cc_library(
    name = "uv",
    linkopts = ["-luv"],
    visibility = [":shells"],
)

cc_library(
    name = "protobuf_c",
    linkopts = ["-lprotobuf-c"],
    visibility = ["//lib/wire:__pkg__"],
)

cc_library(
    name = "lua",
    linkopts = [
        # The archives, since only they let router/script/intern.c replace a function.
        "-Wl,--wrap=luaS_newlstr",
        "-l:liblua5.1-bitop.a",
        "-l:liblua5.1.a",
        "-lm",
    ],
    visibility = ["//router/script:__pkg__"],
)

cc_library(
    name = "md",
    linkopts = ["-lmd"],
    visibility = ["//router/script:__pkg__"],
)

cc_library(
    name = "yaml",
    linkopts = ["-lyaml"],
    visibility = [":shells"],
)

cc_library(
    name = "jansson",
    linkopts = ["-ljansson"],
    visibility = ["//admin:__subpackages__", "//admin/devcluster:__pkg__", "//tests:__subpackages__"],
)

cc_library(
    name = "hiredis",
    linkopts = ["-lhiredis"],
    visibility = ["//tests:__subpackages__", "//benchmarks:__subpackages__"],
)
