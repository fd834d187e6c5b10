load("@rules_cc//cc:defs.bzl", "cc_library")

# The side of `import` that talks to Redis or Valkey.
cc_library(
    name = "source",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/follow:__subpackages__",
        "//admin/redis:__pkg__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//base",
        "//base:jansson",
    ],
)
