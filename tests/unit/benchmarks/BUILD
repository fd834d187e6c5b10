load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "summary_test",
    deps = ["//benchmarks/load:summary"],
)

torc_unit_test(
    name = "data_test",
    deps = ["//benchmarks/load:data"],
)

torc_unit_test(
    name = "load_test",
    deps = ["//benchmarks/load"],
)

torc_unit_test(
    name = "relay_test",
    deps = [
        "//benchmarks/load",
        "//benchmarks/load:relay",
    ],
)

torc_unit_test(
    name = "options_test",
    deps = ["//benchmarks/load"],
)

torc_unit_test(
    name = "allocations_test",
    tags = ["repetitions"],
    deps = [
        "//benchmarks/micro:parts",
        "//tests/lib:counting",
        "//tests/lib:scratch",
    ],
)
