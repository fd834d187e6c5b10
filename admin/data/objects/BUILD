load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [
    "//admin:__subpackages__",
    "//benchmarks:__subpackages__",
    "//tests:__subpackages__",
])

# The interface, and the store in a directory. Needs no libcurl.
cc_library(
    name = "objects",
    srcs = [
        "directory.c",
        "objects.c",
    ],
    hdrs = ["objects.h"],
    deps = [
        "//admin/cli:directory",
        "//admin/cli:text",
        "//lib/base",
        "//lib/base:thread",
        "//lib/base:whole_file",
    ],
)

# torc-admin is the only program of the product that may link libcurl.
cc_library(
    name = "s3",
    srcs = glob(["s3*.c"]),
    hdrs = glob(["s3*.h"]),
    linkopts = [
        "-lcurl",
        "-lcrypto",
        "-lexpat",
        "-linih",
    ],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":objects",
        "//admin/cli",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:text",
        "//lib/base:thread",
        "//lib/base:whole_file",
    ],
)

# Opens a store by its location.
cc_library(
    name = "open",
    srcs = ["open.c"],
    hdrs = ["open.h"],
    deps = [
        ":objects",
        ":s3",
    ],
)
