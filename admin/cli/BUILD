load("@rules_cc//cc:defs.bzl", "cc_library")

# The command line, questions to the operator, messages and JSON.
cc_library(
    name = "cli",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin:__pkg__",
        "//admin/access:__pkg__",
        "//admin/backup:__pkg__",
        "//admin/client:__pkg__",
        "//admin/cluster:__pkg__",
        "//admin/console:__pkg__",
        "//admin/hot:__pkg__",
        "//admin/init:__pkg__",
        "//admin/nodes:__pkg__",
        "//admin/rebalance:__pkg__",
        "//admin/rehearse:__pkg__",
        "//admin/settings:__pkg__",
        "//admin/shards:__pkg__",
        "//admin/status:__pkg__",
        "//admin/txn:__pkg__",
        "//admin/user:__pkg__",
        "//admin/verify:__pkg__",
        "//devcluster:__pkg__",
        "//devcluster/data:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base",
        "//base:jansson",
        "//base:program",
        "//base:settings",
        "//base:wording",
        "//cluster",
        "//cluster:map",
    ],
)
