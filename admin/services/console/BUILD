load("@rules_cc//cc:defs.bzl", "cc_library")

# The Debian packages pass this notice on.
exports_files(
    ["page/uplot/LICENSE"],
    visibility = ["//tests:__subpackages__"],
)

# The command `console`, with the files of its page.
cc_library(
    name = "console",
    srcs = glob(["*.c"]) + [":files"],
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/change/rebalance",
        "//admin/cli",
        "//admin/client",
        "//admin/configure/config:survey",
        "//admin/inspect/status",
        "//admin/services/frame",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:system",
        "//lib/base:thread",
        "//lib/base:uv",
        "//lib/http",
        "//lib/monitor",
        "//lib/wire:op",
        "//ring/cluster",
    ],
)

genrule(
    name = "files",
    srcs = glob(
        ["page/**"],
        exclude = [
            "**/*.d.ts",
            "page/types.js",
        ],
    ),
    outs = ["files.c"],
    cmd = "$(location embed.sh) $(SRCS) >$@",
    tools = ["embed.sh"],
)
