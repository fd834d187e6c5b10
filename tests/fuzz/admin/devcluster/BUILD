load("//tests:defs.bzl", "torc_fuzz_test", "torc_planted_bugs_test")

filegroup(
    name = "dataset_corpus",
    srcs = glob(["corpus/dataset/*"]),
)

torc_fuzz_test(
    name = "dataset_fuzz",
    corpus = [":dataset_corpus"],
    deps = ["//admin/devcluster/data"],
)

torc_planted_bugs_test(
    name = "dataset_bugs_test",
    bugs = {
        "empty": "s/key.size == 0/false/",
        "end": "s/(newline - text) : size/(newline - text) : size + 1/",
        "length": "s/line.size - (size_t)(at - line.data)/line.size/",
        "twice": "s/base_hash_table_add(.*;//",
    },
    core = "//admin/devcluster/data:dataset.c",
    corpus = ":dataset_corpus",
    fuzz = "dataset_fuzz",
    deps = ["//admin/devcluster/data"],
)

torc_fuzz_test(
    name = "files_fuzz",
    corpus = glob(["corpus/files/*"]),
    deps = [
        "//admin/devcluster",
        "//admin/devcluster/data",
        "//tests/lib:scratch",
    ],
)
