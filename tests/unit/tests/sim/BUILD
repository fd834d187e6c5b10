load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "sim_kv_test",
    deps = [
        "//shard/store/state:kv",
        "//tests/lib:counting",
        "//tests/lib:kv_trace",
        "//tests/sim/store:sim_kv",
    ],
)

torc_purity_test(
    name = "sim_kv_purity_test",
    core = "//tests/sim/store:sim_kv",
)

torc_unit_test(
    name = "sim_device_test",
    deps = [
        "//tests/lib:counting",
        "//tests/sim/store:sim_device",
    ],
)

torc_purity_test(
    name = "sim_device_purity_test",
    core = "//tests/sim/store:sim_device",
)
