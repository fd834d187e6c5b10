load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//tests/cluster:defs.bzl", "torc_cluster_test")

# A library for LD_PRELOAD that makes disks as full as a test wants.
cc_binary(
    name = "libsmall_disk.so",
    testonly = True,
    srcs = ["small_disk.c"],
    linkshared = True,
    visibility = ["//tests/cluster:__subpackages__"],
)

cc_library(
    name = "disks",
    testonly = True,
    srcs = ["disks.c"],
    hdrs = ["disks.h"],
    deps = ["//tests/cluster/lib:cluster"],
)

torc_cluster_test(
    name = "full_disk_test",
    args = ["$(location :libsmall_disk.so)"],
    data = [":libsmall_disk.so"],
    deps = [":disks"],
)

torc_cluster_test(
    name = "full_moves_test",
    args = ["$(location :libsmall_disk.so)"],
    data = [":libsmall_disk.so"],
    deps = [
        ":disks",
        "//tests/cluster/change/repair:support",
    ],
)
