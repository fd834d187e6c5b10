load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//tests:defs.bzl", "torc_program_test")

package(default_visibility = ["//tests:__subpackages__"])

# A library for LD_PRELOAD that makes a kill as bad as a power failure. The file explains how.
cc_binary(
    name = "libpagecache.so",
    testonly = True,
    srcs = [
        "journal.h",
        "pagecache.c",
    ],
    linkopts = [
        "-ldl",
        "-lpthread",
    ],
    linkshared = True,
)

cc_binary(
    name = "pagecache_restore",
    testonly = True,
    srcs = ["restore.c"],
    deps = [
        ":journal",
        "//lib/base",
    ],
)

cc_library(
    name = "journal",
    testonly = True,
    hdrs = ["journal.h"],
)

PRELOAD = [
    ":libpagecache.so",
    ":pagecache_restore",
]

PRELOAD_ARGS = ["$(location %s)" % target for target in PRELOAD]

torc_program_test(
    name = "pagecache_test",
    size = "small",
    args = PRELOAD_ARGS,
    data = PRELOAD,
    tags = ["process"],
    deps = [":journal"],
)

[
    torc_program_test(
        name = "log_kill_test" if kind == "" else "log_kill_no_%s_sync_test" % kind,
        srcs = ["log_kill_test.c"],
        args = PRELOAD_ARGS + ([kind] if kind else []),
        data = PRELOAD,
        tags = ["process"],
        deps = [
            ":journal",
            "//shard/store/driver:directory",
            "//shard/store/log",
        ],
    )
    for kind in [
        "",
        "log",
        "superblock",
        "directory",
    ]
]
