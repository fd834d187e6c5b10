load("//tests:defs.bzl", "torc_fuzz_test")

torc_fuzz_test(
    name = "points_fuzz",
    corpus = glob(["corpus/*"]),
    deps = [
        "//admin/history/check",
        "//admin/history/extract",
        "//admin/history/time",
        "//tests/fuzz:input",
        "//tests/unit/admin/history:model",
    ],
)
