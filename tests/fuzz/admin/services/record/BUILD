load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "answers_fuzz",
    corpus = glob(["corpus/*"]),
    deps = [
        "//admin/services/record:core",
        "//shard/store/state:kv",
        "//tests/lib:counting",
    ],
)
