load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "hll_fuzz",
    corpus = glob(["corpus/*"]),
    deps = [
        "//lib/value",
        "//tests/fuzz:input",
    ],
)
