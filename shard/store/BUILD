# The packages that may use the log and the state.
package_group(
    name = "users",
    packages = [
        "//benchmarks/...",
        "//shard/...",
        "-//shard/move/...",
        "//shard/store/...",
        "-//shard/txn/...",
        "//tests/...",
    ],
)
