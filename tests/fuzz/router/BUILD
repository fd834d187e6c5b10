load("//tests:defs.bzl", "torc_fuzz_test", "torc_planted_bugs_test")

filegroup(
    name = "resp_corpus",
    srcs = glob(["corpus/resp/*"]),
)

torc_fuzz_test(
    name = "resp_fuzz",
    corpus = [":resp_corpus"],
    deps = [
        "//router/command",
        "//router/resp",
    ],
)

torc_planted_bugs_test(
    name = "resp_bugs_test",
    bugs = {
        "args": "s/count > (int64_t)resp->limits.args_max/false/",
        "bulk": "s/input.size - resp->at < size + 2/input.size - resp->at < size/",
        "line": "s/end + 2 > input.size/end + 1 > input.size/",
        "negative": "s/size < 0/false/; s/(uint64_t)size > resp->limits/size > (int64_t)resp->limits/",
        "resume": "s/resp->searched = input.size;/resp->searched = input.size + 1;/",
        "reset": "s/resp->searched = 0;//",
    },
    core = "//router/resp:resp.c",
    corpus = ":resp_corpus",
    fuzz = "resp_fuzz",
    deps = [
        "//router/command",
        "//router/resp",
    ],
)

filegroup(
    name = "dump_corpus",
    srcs = glob(["corpus/dump/*"]),
)

torc_fuzz_test(
    name = "dump_fuzz",
    corpus = [":dump_corpus"],
    deps = [
        "//router/command",
        "//router/rdb",
        "//router/resp",
    ],
)

torc_fuzz_test(
    name = "router_fuzz",
    corpus = glob(["corpus/router/*"]),
    deps = [
        "//lib/wire:envelope",
        "//router",
        "//router/courier",
    ],
)

torc_fuzz_test(
    name = "receipt_rows_fuzz",
    corpus = glob(["corpus/receipt_rows/*"]),
    deps = ["//router/transaction"],
)
