load("@rules_cc//cc:defs.bzl", "cc_binary")

cc_binary(
    name = "layout",
    srcs = glob([
        "*.c",
        "*.h",
    ]),
    # The allocator and the static RocksDB of torc-shard, since both change what a write costs.
    linkopts = [
        "-ljemalloc",
        "-l:librocksdb.a",
        "-lbz2",
        "-llz4",
        "-lsnappy",
        "-lz",
        "-lzstd",
        "-Wl,--as-needed",
    ],
    deps = [
        "//lib/base",
        "//benchmarks/load:data",
        "//lib/collection",
        "//shard/machine",
        "//shard/store/driver:rocks",
        "//shard/store/state:cache",
        "//shard/store/state:gather",
        "//shard/store/state:kv",
    ],
)
