load("//tests:defs.bzl", "torc_fuzz_test")

package(default_visibility = ["//visibility:private"])

torc_fuzz_test(
    name = "rules_fuzz",
    corpus = glob(["corpus/rules/*"]),
    deps = [
        "//router/acl",
        "//tests/lib:counting",
    ],
)
