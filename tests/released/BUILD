load("//tests/cluster:defs.bzl", "torc_cluster_test")

# Each format version has one archive.
ARCHIVES = glob(["*.tar.xz"])

# Several parts, so that the other tests do not end minutes before this one.
PARTS = 5

[
    torc_cluster_test(
        name = "released_%d_test" % (part + 1),
        size = "enormous",
        srcs = ["released_test.c"],
        args = ["$(location %s)" % file for file in ["released.py"] + ARCHIVES[part::PARTS]],
        data = [
            "released.py",
            ":backups",
        ] + ARCHIVES[part::PARTS],
        deps = [
            "//shard/store/driver:directory",
            "//tests/cluster/change/repair:support",
            "//tests/lib:long",
        ],
    )
    for part in range(PARTS)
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

# Clusters of the feature levels 19 and 3, for tests of what operators do at those levels.
exports_files(
    [
        "7624546.tar.xz",
        "c16b9f9.tar.xz",
        "released.py",
    ],
    visibility = [
        "//tests/cluster:__subpackages__",
        "//tests/released/replay:__pkg__",
    ],
)
