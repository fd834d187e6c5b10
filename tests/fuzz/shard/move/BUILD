load("//tests:defs.bzl", "torc_fuzz_test", "torc_planted_bugs_test")

package(default_visibility = ["//visibility:private"])

filegroup(
    name = "entry_corpus",
    srcs = glob(["corpus/entry/*"]),
)

torc_fuzz_test(
    name = "entry_fuzz",
    corpus = [":entry_corpus"],
    deps = ["//shard/move"],
)

torc_planted_bugs_test(
    name = "entry_bugs_test",
    bugs = {
        "head": "s/if (bytes.size < at)/if (bytes.size + 64 < at)/",
        "sizes": "s/entry.rows.size + entry.records.size != bytes.size - at/false/",
        "key": "s/key_size == 0 || key_size > rest ||/key_size == 0 ||/",
        "version": "s/row.present != (row.version != 0) ||/false ||/",
        "end": "s/return cursor == entry->rows.size;/return true;/",
        "answer": "s/answer_size > rest - MOVE_RECORD_HEAD_SIZE/answer_size > rest/",
    },
    core = "//shard/move:entry.c",
    corpus = ":entry_corpus",
    fuzz = "entry_fuzz",
    deps = ["//shard/move"],
)
