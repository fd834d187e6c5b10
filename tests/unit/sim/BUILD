load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "sim_kv_test",
    deps = [
        "//store/state:kv",
        "//tests/sim/store:sim_kv",
        "//tests/lib:counting",
        "//tests/lib:kv_trace",
    ],
)

torc_purity_test(
    name = "sim_kv_purity_test",
    core = "//tests/sim/store:sim_kv",
)

torc_unit_test(
    name = "sim_device_test",
    deps = [
        "//tests/sim/store:sim_device",
        "//tests/lib:counting",
    ],
)

torc_purity_test(
    name = "sim_device_purity_test",
    core = "//tests/sim/store:sim_device",
)
