sh_test(
    name = "units_test",
    size = "small",
    srcs = ["units_test.py"],
    data = [
        "//admin:torc-admin",
        "//admin:torc-setup",
        "//router/driver:torc-router",
        "//shard/driver:torc-shard",
    ],
    tags = [
        "slow",
        "unit",
    ],
)

sh_test(
    name = "commands_test",
    size = "medium",
    srcs = ["commands_test.py"],
    data = [
        "released_commands.txt",
        "//admin:torc-admin",
        "//router/driver:torc-router",
        "//shard/driver:torc-shard",
    ],
    tags = [
        "slow",
        "unit",
    ],
)
