load("//tests:defs.bzl", "torc_fuzz_test")

package(default_visibility = ["//visibility:private"])

torc_fuzz_test(
    name = "record_fuzz",
    corpus = glob(["corpus/*"]),
    deps = ["//lib/access"],
)
