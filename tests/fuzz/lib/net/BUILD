load("//tests:defs.bzl", "torc_fuzz_test")

package(default_visibility = ["//visibility:private"])

torc_fuzz_test(
    name = "address_fuzz",
    corpus = glob(["corpus/address/*"]),
    deps = ["//lib/net:address"],
)

torc_fuzz_test(
    name = "key_files_fuzz",
    corpus = glob(["corpus/key_files/*"]),
    deps = [
        "//lib/net:address",
        "//lib/net:key",
    ],
)
