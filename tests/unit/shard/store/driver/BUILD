load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_program_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "file_device_test",
    deps = [
        "//shard/store/driver:file_device",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "directory_test",
    deps = [
        "//shard/store/driver:directory",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "rocks_iterator_test",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:readers",
    ],
)

torc_unit_test(
    name = "damage_test",
    deps = [
        "//shard/store/driver:damage",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "renewal_test",
    deps = [
        "//shard/store/driver:directory",
        "//shard/store/driver:renewal",
        "//shard/store/log",
        "//tests/lib:scratch",
    ],
)

torc_program_test(
    name = "storage_thread_test",
    size = "small",
    tags = [
        "tsan",
        "unit",
    ],
    deps = [
        "//shard/store/driver:directory",
        "//shard/store/driver:storage_thread",
    ],
)

torc_unit_test(
    name = "compactor_test",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:background",
        "//shard/store/driver:compactor",
    ],
)

torc_unit_test(
    name = "absent_keys_test",
    deps = ["//shard/store/driver:absent_keys"],
)

torc_unit_test(
    name = "loader_test",
    deps = [
        "//shard/store/driver:rocks",
        "//shard/store/state:cache",
        "//shard/store/state:gather",
        "//shard/store/state:kv",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "rocks_test",
    size = "medium",
    deps = [
        "//shard/store/driver:rocks",
        "//shard/store/state:kv",
        "//tests/lib:kv_trace",
        "//tests/lib:long",
        "//tests/sim/store:sim_kv",
    ],
)

cc_library(
    name = "rocks_rig",
    testonly = True,
    srcs = ["rocks_rig.c"],
    hdrs = ["rocks_rig.h"],
    deps = [
        "//lib/base",
        "//lib/base:criterion",
        "//shard/store/driver:background",
        "//shard/store/driver:rocks",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "rot_test",
    size = "medium",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:table",
        "//tests/lib:long",
    ],
)

torc_unit_test(
    name = "rocks_get_test",
    deps = [
        ":rocks_rig",
        "//shard/store/state:kv",
    ],
)

torc_unit_test(
    name = "rocks_options_test",
    deps = [
        ":rocks_rig",
        "//shard/store/state:kv",
    ],
)

torc_unit_test(
    name = "rocks_threads_test",
    deps = [
        ":rocks_rig",
        "//shard/store/state:kv",
    ],
)

torc_unit_test(
    name = "table_test",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:table",
    ],
)

torc_unit_test(
    name = "manifest_test",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:manifest",
    ],
)

torc_unit_test(
    name = "scrubber_test",
    size = "medium",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:scrubber",
    ],
)

torc_unit_test(
    name = "dead_rows_test",
    size = "medium",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:dead_rows",
    ],
)

torc_unit_test(
    name = "dead_range_test",
    deps = [
        "//shard/store/driver:dead_range",
    ],
)

torc_unit_test(
    name = "note_test",
    deps = [
        "//shard/store/driver:note",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "background_test",
    deps = [
        "//shard/store/driver:background",
    ],
)

torc_unit_test(
    name = "readers_test",
    deps = [
        "//shard/store/driver:readers",
    ],
)

torc_unit_test(
    name = "file_pieces_test",
    deps = [
        ":rocks_rig",
        "//shard/store/state:kv",
    ],
)

torc_unit_test(
    name = "slow_sync_test",
    size = "medium",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:background",
        "//shard/store/state:kv",
    ],
)

torc_unit_test(
    name = "rocks_calls_test",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:background",
        "//shard/store/driver:full_disk",
    ],
)

torc_unit_test(
    name = "full_disk_test",
    deps = ["//shard/store/driver:full_disk"],
)

torc_unit_test(
    name = "unseen_calls_test",
    deps = [
        ":rocks_rig",
        "//shard/store/state:kv",
    ],
)

torc_unit_test(
    name = "backlog_test",
    size = "medium",
    deps = [
        ":rocks_rig",
        "//shard/store/driver:background",
        "//shard/store/state:kv",
    ],
)
