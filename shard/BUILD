# The packages of the server itself. The store and the two protocols lie below them, and must not use them.
package_group(
    name = "server",
    packages = [
        "//shard/...",
        "-//shard/move/...",
        "-//shard/store/...",
        "-//shard/txn/...",
    ],
)
