# The commands of docs/run/first-cluster.md, as a reader types them.
sh_test(
    name = "running_test",
    size = "medium",
    srcs = ["running_test.sh"],
    args = [
        "$(location //docs:run/first-cluster.md)",
        "$(location //shard/driver:torc-shard)",
        "$(location //router/driver:torc-router)",
        "$(location //admin:torc-admin)",
    ],
    data = [
        "//admin:torc-admin",
        "//docs:run/first-cluster.md",
        "//router/driver:torc-router",
        "//shard/driver:torc-shard",
    ],
    tags = [
        "process",
        "quick",
    ],
)
