load("//tests/cluster:defs.bzl", "torc_cluster_test")

torc_cluster_test(
    name = "clocks_test",
    args = ["$(location //tests/cluster/lib/preload:libwrong_clock.so)"],
    data = ["//tests/cluster/lib/preload:libwrong_clock.so"],
)
