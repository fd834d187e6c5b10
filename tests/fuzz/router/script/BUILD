load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "script_fuzz",
    corpus = glob(["corpus/*"]),
    deps = [
        "//router/script",
        "//tests/lib:counting",
    ],
)
