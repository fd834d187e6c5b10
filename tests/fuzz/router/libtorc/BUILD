load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "reply_fuzz",
    corpus = glob(["corpus/reply/*"]),
    deps = [
        "//lib/wire:op",
        "//router/libtorc:client",
    ],
)
