load("//tests/cluster:defs.bzl", "torc_python_test")

# Scripts and functions on two routers, beside Debian's Redis.
torc_python_test(
    name = "functions_test",
    script = "functions.py",
    data = ["//tests/released:backups"],
)
