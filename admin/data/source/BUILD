load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [
    "//admin/data/redis:__pkg__",
    "//admin/main:__pkg__",
    "//admin/services/follow:__subpackages__",
    "//tests:__subpackages__",
])

PARSERS = [
    "reply",
    "stream",
]

# The parsers of replies and of the stream. Pure.
cc_library(
    name = "parsers",
    srcs = [name + ".c" for name in PARSERS],
    hdrs = [name + ".h" for name in PARSERS],
    deps = [
        "//admin/cli:text",
        "//lib/base",
        "//router/resp",
    ],
)

# The side of `import` that talks to Redis or Valkey.
cc_library(
    name = "source",
    srcs = glob(
        ["*.c"],
        exclude = [name + ".c" for name in PARSERS],
    ),
    hdrs = glob(["*.h"]),
    linkopts = [
        "-lcurl",
        "-lcrypto",
    ],
    deps = [
        ":parsers",
        "//admin/cli",
        "//admin/data/backup",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:system",
        "//lib/base:text",
        "//lib/base:thread",
        "//lib/base:whole_file",
        "//lib/net:address",
        "//router/rdb",
        "//router/resp",
        "//router/tls:client",
    ],
)
