sh_test(
    name = "units_test",
    size = "small",
    srcs = ["units_test.py"],
    data = [
        "//admin:torc-admin",
        "//admin:torc-setup",
        "//shard/driver:torc-shard",
    ],
    tags = ["unit"],
)
