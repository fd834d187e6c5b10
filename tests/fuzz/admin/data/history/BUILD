load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "points_fuzz",
    corpus = glob(["corpus/*"]),
    deps = [
        "//admin/data/history/check",
        "//admin/data/history/extract",
        "//admin/data/history/time",
        "//tests/fuzz:input",
        "//tests/lib:memory_objects",
        "//tests/unit/admin/data/history:model",
    ],
)
