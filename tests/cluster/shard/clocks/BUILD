load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_cluster_test")

# A library for LD_PRELOAD that gives a process a wrong wall clock.
cc_binary(
    name = "libwrong_clock.so",
    testonly = True,
    srcs = ["wrong_clock.c"],
    linkshared = True,
    visibility = ["//tests/cluster:__subpackages__"],
)

torc_cluster_test(
    name = "clocks_test",
    args = ["$(location :libwrong_clock.so)"],
    data = [":libwrong_clock.so"],
)
