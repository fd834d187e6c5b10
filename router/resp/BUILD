load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# For the test that plants bugs in it.
exports_files(
    ["resp.c"],
    visibility = ["//tests:__subpackages__"],
)

# Redis's protocol: requests, replies, numbers and the empty key. Pure.
cc_library(
    name = "resp",
    srcs = glob(["*.c"]),
    hdrs = [
        "double.h",
        "empty_key.h",
        "keyspace_letters.h",
        "reply.h",
        "resp.h",
        "token.h",
        "version.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//admin/data/backup:__pkg__",
        "//admin/data/history/commands:__pkg__",
        "//admin/data/redis:__pkg__",
        "//admin/data/source:__pkg__",
        "//admin/services/follow:__pkg__",
        "//benchmarks:__subpackages__",
        "//router/cache:__pkg__",
        "//router/command:__pkg__",
        "//router/connection:__pkg__",
        "//router/libtorc:__pkg__",
        "//router/script:__pkg__",
        "//router/transaction:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
    ],
)
