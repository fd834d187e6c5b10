load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "batch_test",
    deps = [
        "//shard/store/state:kv",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "bloom_test",
    deps = [
        "//shard/store/state:kv",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "cache_test",
    deps = [
        "//shard/store/state:cache",
        "//shard/store/state:kv",
        "//tests/lib:counting",
        "//tests/lib:kv_trace",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "piece_cache_test",
    deps = [
        "//shard/store/state:cache",
        "//tests/lib:counting",
    ],
)

torc_purity_test(
    name = "cache_purity_test",
    core = "//shard/store/state:cache",
)

torc_unit_test(
    name = "fetcher_test",
    deps = [
        "//shard/store/state:kv",
        "//tests/lib:counting",
        "//tests/lib:kv_trace",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "filter_test",
    deps = [
        "//shard/store/state:cache",
        "//shard/store/state:gather",
        "//shard/store/state:kv",
        "//tests/lib:counting",
        "//tests/lib:kv_trace",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "gather_test",
    deps = [
        "//shard/store/state:gather",
        "//shard/store/state:kv",
        "//tests/lib:counting",
        "//tests/lib:kv_trace",
        "//tests/sim/store:sim_kv",
    ],
)

torc_purity_test(
    name = "gather_purity_test",
    core = "//shard/store/state:gather",
)

torc_purity_test(
    name = "kv_purity_test",
    core = "//shard/store/state:kv",
)

torc_unit_test(
    name = "kv_test",
    deps = [
        "//shard/store/state:kv",
        "//shard/store/state:kv_int",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "intake_test",
    deps = ["//shard/store/state:intake"],
)

torc_purity_test(
    name = "intake_purity_test",
    core = "//shard/store/state:intake",
)
