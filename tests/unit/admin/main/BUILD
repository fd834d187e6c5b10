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
    tags = ["unit"],
)
