load("//tests:defs.bzl", "torc_fuzz_test")

package(default_visibility = ["//visibility:private"])

torc_fuzz_test(
    name = "stream_fuzz",
    corpus = glob(["corpus/stream/*"]),
    deps = ["//tests/unit/router/tls:rig"],
)
