load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "effect_fuzz",
    corpus = glob(["corpus/*"]),
    deps = ["//admin/services/follow"],
)
