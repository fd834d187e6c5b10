load("@rules_cc//cc:defs.bzl", "cc_library")

# Of torc's programs, only torc-admin may link libcurl.
cc_library(
    name = "s3",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    linkopts = [
        "-lcurl",
        "-lcrypto",
        "-lexpat",
    ],
    visibility = [
        "//admin/objects:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/objects",
        "//base",
        "//base:text",
        "//base:thread",
    ],
)
