load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `torc-admin dev ...`, and the supervisor of their processes.
cc_library(
    name = "devcluster",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//access",
        "//acl",
        "//admin/access:record",
        "//admin/cli",
        "//admin/client",
        "//admin/cluster",
        "//admin/init",
        "//admin/nodes",
        "//admin/settings",
        "//base",
        "//base:cgroup",
        "//base:hiredis",
        "//base:jansson",
        "//devcluster/data",
        "//ring",
        "//tls:issue",
        "//tls:probe",
    ],
)
