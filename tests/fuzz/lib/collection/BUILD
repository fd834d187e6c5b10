load("//tests:defs.bzl", "torc_fuzz_test")

package(default_visibility = ["//visibility:private"])

torc_fuzz_test(
    name = "collection_fuzz",
    corpus = glob(["corpus/*"]),
    deps = [
        "//tests/fuzz:input",
        "//tests/unit/lib/collection:stored",
    ],
)
