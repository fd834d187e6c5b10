load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [
    "//admin/follow:__subpackages__",
    "//admin/redis:__pkg__",
    "//admin_main:__pkg__",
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
        "//base",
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
    deps = [
        ":parsers",
        "//admin/backup",
        "//admin/cli",
        "//base",
        "//base:jansson",
        "//base:text",
        "//base:thread",
        "//base:whole_file",
        "//rdb",
        "//router/resp",
        "//tls:client",
    ],
)
