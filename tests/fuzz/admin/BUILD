load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "archive_fuzz",
    corpus = glob(["corpus/archive/*"]),
    deps = [
        "//admin/backup:archive",
        "//tests/lib:scratch",
    ],
)
