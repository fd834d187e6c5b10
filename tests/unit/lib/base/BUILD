load("@rules_cc//cc:defs.bzl", "cc_library")
load("//lib/base:counters.bzl", "torc_counters_from_files")
load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "alloc_test",
    deps = ["//tests/lib:counting"],
)

torc_unit_test(name = "assert_test")

torc_unit_test(
    name = "buffer_test",
    deps = ["//tests/lib:counting"],
)

torc_unit_test(name = "bytes_test")

torc_unit_test(name = "glob_test")

torc_unit_test(name = "levels_test")

torc_unit_test(name = "number_test")

torc_unit_test(name = "units_test")

torc_unit_test(name = "version_test")

torc_unit_test(name = "word_test")

torc_unit_test(
    name = "cpus_test",
    deps = ["//lib/base:cpus"],
)

torc_unit_test(
    name = "cgroup_test",
    deps = [
        "//lib/base:cgroup",
        "//tests/lib:scratch",
    ],
)

torc_counters_from_files(
    srcs = ["counters_test.c"],
    tag = "sample",
)

cc_library(
    name = "sample_counters",
    testonly = True,
    textual_hdrs = ["sample.inc"],
)

torc_unit_test(
    name = "counters_test",
    deps = [":sample_counters"],
)

torc_unit_test(name = "decimal_test")

torc_unit_test(name = "generation_test")

torc_unit_test(name = "hash_test")

torc_unit_test(name = "hash_wide_test")

torc_unit_test(name = "hlc_test")

torc_unit_test(
    name = "log_test",
    deps = ["//lib/base:log"],
)

torc_unit_test(name = "mutant_test")

torc_unit_test(name = "prng_test")

torc_unit_test(
    name = "descriptors_test",
    deps = [
        "//lib/base:descriptors",
        "//lib/base:log",
    ],
)

torc_unit_test(
    name = "program_test",
    deps = ["//lib/base:program"],
)

torc_unit_test(
    name = "scheduling_test",
    deps = ["//lib/base:scheduling"],
)

torc_unit_test(name = "status_test")

torc_unit_test(
    name = "settings_list_test",
    deps = ["//lib/base:settings"],
)

torc_unit_test(
    name = "settings_test",
    deps = [
        "//lib/base:settings",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "key_test",
    deps = ["//ring"],
)

torc_unit_test(
    name = "log_queue_test",
    deps = ["//lib/base:log"],
)

torc_unit_test(
    name = "hangup_test",
    deps = ["//lib/base:log"],
)

torc_unit_test(
    name = "builder_test",
    deps = ["//tests/lib:counting"],
)

torc_unit_test(
    name = "hash_table_test",
    deps = ["//tests/lib:counting"],
)

torc_unit_test(name = "search_test")

torc_unit_test(
    name = "thread_test",
    deps = ["//lib/base:thread"],
)

torc_unit_test(
    name = "heap_test",
    deps = ["//lib/base:heap"],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//lib/base:jansson",
            "//lib/base:log",
            "//tests/lib:logged",
        ],
    )
    for name in [
        "conditions_test",
        "log_journal_test",
        "log_json_test",
        "log_limit_test",
        "log_recent_test",
        "notify_test",
        "process_events_test",
    ]
]

torc_unit_test(
    name = "text_test",
    deps = ["//lib/base:text"],
)

torc_unit_test(
    name = "whole_file_test",
    deps = [
        "//lib/base:whole_file",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "settings_stored_test",
    deps = ["//lib/base:settings"],
)

torc_unit_test(name = "hex_test")

torc_unit_test(name = "minmax_test")

torc_unit_test(name = "sift_test")

torc_unit_test(name = "slice_test")

torc_unit_test(
    name = "clock_test",
    deps = ["//lib/base:system"],
)

torc_unit_test(
    name = "entropy_test",
    deps = ["//lib/base:system"],
)
