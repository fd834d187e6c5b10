load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Each format version has one archive.
ARCHIVES = glob(["*.tar.xz"])

# The first format, that of the last release, and the present one.
ARCHIVES_OF_CI = [
    "20d0a18.tar.xz",
    "5a2d8db.tar.xz",
    "b0359ca.tar.xz",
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
        tags = ["process"] + ([] if archive in ARCHIVES_OF_CI else ["repetitions"]),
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
