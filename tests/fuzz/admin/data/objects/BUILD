load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "s3_fuzz",
    corpus = glob(["corpus/*"]),
    deps = ["//admin/data/objects:s3"],
)
