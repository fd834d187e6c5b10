load("//tests:defs.bzl", "torc_program_test", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "record_test",
    deps = ["//shard/store/log:record"],
)

torc_unit_test(
    name = "block_test",
    deps = ["//shard/store/log:block"],
)

torc_unit_test(
    name = "superblock_test",
    deps = [
        "//shard/store/log:superblock",
        "//tests/lib:counting",
        "//tests/sim/store:sim_device",
    ],
)

torc_unit_test(
    name = "log_index_test",
    deps = [
        "//shard/store/log:log_index",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "log_test",
    deps = [
        "//shard/store/log",
        "//tests/lib:counting",
        "//tests/lib:log_disk",
    ],
)

torc_unit_test(
    name = "log_forged_test",
    deps = [
        "//shard/store/log",
        "//shard/store/log:block",
        "//shard/store/log:log_int",
        "//tests/lib:counting",
        "//tests/lib:log_disk",
    ],
)

# Tries every crash and every flipped bit. The same program also runs on a log that does not check its blocks,
# and must notice that.
torc_program_test(
    name = "log_crash_test",
    tags = ["harness"],
    deps = [
        "//shard/store/log",
        "//tests/lib:log_disk",
        "//tests/lib:long",
    ],
)

torc_program_test(
    name = "log_crash_generation_test",
    srcs = ["log_crash_test.c"],
    args = ["--expect=crash"],
    tags = ["harness"],
    deps = [
        "//tests/lib:block_unchecked_generation",
        "//tests/lib:log_disk",
        "//tests/lib:long",
    ],
)

torc_program_test(
    name = "log_crash_hash_test",
    srcs = ["log_crash_test.c"],
    args = ["--expect=flip"],
    tags = ["harness"],
    deps = [
        "//tests/lib:block_unchecked_hash",
        "//tests/lib:log_disk",
        "//tests/lib:long",
    ],
)

[
    torc_purity_test(
        name = "%s_purity_test" % core,
        core = "//shard/store/log:%s" % core,
    )
    for core in [
        "block",
        "log_index",
        "log_unstamped",
        "record",
        "superblock",
    ]
]

torc_unit_test(
    name = "log_spares_test",
    deps = [
        "//shard/store/log",
        "//tests/lib:log_disk",
    ],
)
