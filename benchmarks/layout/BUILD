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
        "//base",
        "//benchmarks/load:data",
        "//collection",
        "//shard/machine",
        "//store/driver:rocks",
        "//store/state:cache",
        "//store/state:gather",
        "//store/state:kv",
    ],
)
