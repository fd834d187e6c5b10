load("//tests:defs.bzl", "torc_fuzz_test")

filegroup(
    name = "corpus_files",
    srcs = glob(["corpus/*"]),
    visibility = ["//tests/unit/router/rdb:__pkg__"],
)

torc_fuzz_test(
    name = "value_fuzz",
    corpus = [":corpus_files"],
    deps = [
        "//lib/collection",
        "//router/rdb",
        "//tests/lib:counting",
    ],
)
