load("//tests/cluster:defs.bzl", "torc_cluster_test")

# Each format version has one archive.
[
    torc_cluster_test(
        name = "released_%s_test" % commit,
        srcs = ["released_test.c"],
        args = [
            "$(location released.py)",
            "$(location %s.tar.xz)" % commit,
        ],
        data = [
            "released.py",
            "%s.tar.xz" % commit,
        ],
        deps = ["//store/driver:directory"],
    )
    for commit in [
        "20d0a18",
        "8134d34",
        "c16b9f9",
        "6d3fbb0",
        "80db925",
        "5e8edb1",
        "3047073",
        "81d0bf0",
        "57f6818",
        "7232ca0",
    ]
]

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
