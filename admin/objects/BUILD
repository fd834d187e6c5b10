load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [
    "//admin:__subpackages__",
    "//benchmarks:__subpackages__",
    "//tests:__subpackages__",
])

# The interface, and the stores in a directory and in memory. Needs no libcurl.
cc_library(
    name = "objects",
    srcs = [
        "directory.c",
        "memory.c",
        "objects.c",
    ],
    hdrs = ["objects.h"],
    deps = [
        "//base",
        "//base:thread",
        "//base:whole_file",
    ],
)

# Opens a store by its location.
cc_library(
    name = "open",
    srcs = ["open.c"],
    hdrs = ["open.h"],
    deps = [
        ":objects",
        "//admin/objects/s3",
    ],
)
