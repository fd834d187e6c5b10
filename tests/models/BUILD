# Searches the models of docs/models completely, without and with planted bugs.
sh_test(
    name = "models_test",
    size = "large",
    srcs = ["models_test.sh"],
    args = ["$(location //docs/models:check.sh)"],
    data = [
        "//docs/models:README.md",
        "//docs/models:check.sh",
        "//docs/models:install.pml",
        "//docs/models:lease.pml",
        "//docs/models:log.pml",
        "//paxos:sources",
        "//shard/node:sources",
        "//shard/snapshot:sources",
        "//store/state:sources",
        "//store/driver:sources",
    ],
    # Takes two minutes. The result can only change with a model, or with a function that it names.
    tags = [
        "harness",
        "long",
    ],
)
