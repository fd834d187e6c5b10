load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

[
    torc_unit_test(
        name = source[:-2],
        data = [
            "//tests/fuzz/admin:rdb_files",
            "//tests/fuzz/router/rdb:corpus_files",
        ],
        deps = [
            "//lib/collection",
            "//router/rdb",
            "//tests/lib:counting",
        ],
    )
    for source in glob(["*_test.c"])
]

torc_purity_test(
    name = "purity_test",
    core = "//router/rdb",
)
