load("//tests:defs.bzl", "torc_fuzz_test", "torc_planted_bugs_test")

package(default_visibility = ["//visibility:private"])

filegroup(
    name = "text_corpus",
    srcs = glob(["corpus/*"]),
)

torc_fuzz_test(
    name = "text_fuzz",
    corpus = [":text_corpus"],
    deps = ["//tests/lib/history"],
)

torc_planted_bugs_test(
    name = "text_bugs_test",
    bugs = {
        "escape": "s/ || c == .\\\\\\\\.)/)/",
        "hex": "s/i + 2 < line.size/i < line.size/g",
    },
    core = "//tests/lib/history:text.c",
    corpus = ":text_corpus",
    fuzz = "text_fuzz",
    deps = ["//tests/lib/history"],
)
