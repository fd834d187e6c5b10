load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

[
    torc_unit_test(
        name = source[:-2],
        deps = ["//lib/value"],
    )
    for source in glob(["*_test.c"])
]

torc_purity_test(
    name = "value_purity_test",
    core = "//lib/value",
)
