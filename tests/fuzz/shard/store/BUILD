load("//tests:defs.bzl", "torc_fuzz_test", "torc_planted_bugs_test")

package(default_visibility = ["//visibility:private"])

filegroup(
    name = "superblock_corpus",
    srcs = glob(["corpus/superblock/*"]),
)

torc_fuzz_test(
    name = "superblock_fuzz",
    corpus = [":superblock_corpus"],
    deps = ["//shard/store/log:superblock"],
)

torc_planted_bugs_test(
    name = "superblock_bugs_test",
    bugs = {
        "geometry": "s/superblock->segment_size % block_size == 0 &&/true \\&\\&/",
        "position": "s/!position_valid(&superblock)/false/",
        "version": "s/version != STORE_SUPERBLOCK_VERSION ||/false ||/",
    },
    core = "//shard/store/log:superblock.c",
    corpus = ":superblock_corpus",
    fuzz = "superblock_fuzz",
    deps = ["//shard/store/log:superblock"],
)

filegroup(
    name = "log_corpus",
    srcs = glob(["corpus/log/*"]),
)

LOG_DEPS = [
    "//shard/store/log",
    "//tests/lib:counting",
    "//tests/lib:log_disk",
]

torc_fuzz_test(
    name = "log_fuzz",
    corpus = [":log_corpus"],
    deps = LOG_DEPS,
)

torc_planted_bugs_test(
    name = "log_bugs_test",
    bugs = {
        "batch": "s/r->batch++;//",
        "blocks": "s/return \\*ret_blocks <= end - first;/return *ret_blocks <= 9 * end;/",
        "payload": "s/payload_size > length - \\*offset - sizeof header/false/",
        "damage": "s/.slot = record->slot};/.slot = 0};/",
    },
    core = "//shard/store/log:log_recover.c",
    corpus = ":log_corpus",
    fuzz = "log_fuzz",
    deps = LOG_DEPS + [
        "//shard/store/log:block_stamp",
        "//shard/store/log:log_int",
    ],
)
