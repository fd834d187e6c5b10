load("//tests:defs.bzl", "torc_fuzz_test", "torc_planted_bugs_test")

filegroup(
    name = "settings_corpus",
    srcs = glob(["corpus/settings/*"]),
)

torc_fuzz_test(
    name = "settings_fuzz",
    corpus = [":settings_corpus"],
    deps = ["//lib/base:settings"],
)

torc_planted_bugs_test(
    name = "settings_bugs_test",
    bugs = {
        "comma": "s/ || memchr(copy, .,., size) != NULL//",
        "reset": "s/ \\*list = (struct base_settings_list){NULL, 0};//",
    },
    core = "//lib/base:settings_value.c",
    corpus = ":settings_corpus",
    fuzz = "settings_fuzz",
    deps = ["//lib/base:settings"],
)

torc_fuzz_test(
    name = "units_fuzz",
    corpus = glob(["corpus/units/*"]),
)
