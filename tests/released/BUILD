load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Each format version has one archive.
ARCHIVES = glob(["*.tar.xz"])

# An archive has most kinds of data that the ones before it have. So only every fourth of the older formats runs without --long.
LONG_ARCHIVES = [
    "8134d34.tar.xz",  # 2
    "c16b9f9.tar.xz",  # 3
    "6d3fbb0.tar.xz",  # 4
    "5e8edb1.tar.xz",  # 6
    "3047073.tar.xz",  # 7
    "81d0bf0.tar.xz",  # 8
    "18fc752.tar.xz",  # 10
    "072e593.tar.xz",  # 11
    "13f2f9d.tar.xz",  # 12
    "0564c74.tar.xz",  # 14
    "644ba8c.tar.xz",  # 15
    "905448d.tar.xz",  # 16
]

cc_binary(
    name = "released",
    testonly = True,
    srcs = ["released_test.c"],
    deps = [
        "//lib/base",
        "//shard/store/driver:directory",
        "//tests/cluster/change/repair:support",
        "//tests/cluster/lib:cluster",
        "//tests/lib:long",
    ],
)

# A target for each archive, so that the other tests do not end minutes before these.
[
    sh_test(
        name = archive.replace(".tar.xz", "_test"),
        size = "enormous",
        srcs = [":released"],
        args = [
            "$(location released.py)",
            "$(location %s)" % archive,
        ],
        data = CLUSTER_BINARIES + [
            archive,
            "released.py",
            ":backups",
            "//tests/released/replay:files",
        ],
        tags = ["process"] + (["long"] if archive in LONG_ARCHIVES else []),
    )
    for archive in ARCHIVES
]

filegroup(
    name = "archives",
    srcs = ARCHIVES,
    visibility = ["//tests/released/replay:__pkg__"],
)

filegroup(
    name = "backups",
    srcs = glob(["backup-*/*"]),
    visibility = ["//tests:__subpackages__"],
)

# Clusters of the feature levels 23, 19 and 3, for tests of what operators do at those levels.
exports_files(
    [
        "5a2d8db.tar.xz",
        "7624546.tar.xz",
        "c16b9f9.tar.xz",
        "released.py",
    ],
    visibility = [
        "//tests/cluster:__subpackages__",
        "//tests/released/replay:__pkg__",
    ],
)
