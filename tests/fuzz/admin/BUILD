load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "archive_fuzz",
    corpus = glob(["corpus/archive/*"]),
    deps = [
        "//admin/data/backup:archive",
        "//tests/lib:scratch",
    ],
)

torc_fuzz_test(
    name = "invite_fuzz",
    corpus = glob(["corpus/invite/*"]),
    deps = ["//admin/install/cluster"],
)

torc_fuzz_test(
    name = "standby_fuzz",
    corpus = glob(["corpus/standby/*"]),
    deps = [
        "//admin/services/standby:loader",
        "//shard/machine",
        "//tests/lib:machine_fixture",
        "//tests/lib:memory_objects",
        "//tests/unit/lib/collection:on_machine",
    ],
)

# Files that the named servers have written.
filegroup(
    name = "rdb_files",
    srcs = glob(["corpus/rdb/*"]),
    visibility = ["//tests/unit:__subpackages__"],
)

torc_fuzz_test(
    name = "records_fuzz",
    corpus = [":rdb_files"],
    deps = [
        "//admin/data/redis",
        "//tests/lib:counting",
        "//tests/lib:scratch",
        "//tests/unit/admin/data/redis:rewrite",
    ],
)
