load("//tests/cluster:defs.bzl", "torc_cluster_test")

# Each format version has one archive.
ARCHIVES = glob(["*.tar.xz"])

torc_cluster_test(
    name = "released_test",
    size = "enormous",
    args = ["$(location %s)" % file for file in ["released.py"] + ARCHIVES],
    data = [
        "released.py",
        ":backups",
    ] + ARCHIVES,
    deps = ["//store/driver:directory"],
)

filegroup(
    name = "backups",
    srcs = glob(["backup-*/*"]),
    visibility = ["//tests:__subpackages__"],
)

# A cluster of feature level 3, for the test of docs/run/copying.md.
exports_files(
    [
        "c16b9f9.tar.xz",
        "released.py",
    ],
    visibility = ["//tests/cluster/backups:__pkg__"],
)
