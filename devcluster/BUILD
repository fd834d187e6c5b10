load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `torc-admin dev ...`, and the supervisor of their processes.
cc_library(
    name = "devcluster",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//access",
        "//acl",
        "//admin/access:admission",
        "//admin/access:record",
        "//admin/cli",
        "//admin/client",
        "//admin/cluster",
        "//admin/init",
        "//admin/nodes",
        "//admin/process",
        "//admin/settings",
        "//admin/status",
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
