load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "stream_fuzz",
    corpus = glob(["corpus/stream/*"]),
    deps = [
        "//admin/data/source:parsers",
        "//tests/lib:counting",
    ],
)

torc_fuzz_test(
    name = "reply_fuzz",
    corpus = glob(["corpus/reply/*"]),
    deps = ["//admin/data/source"],
)
