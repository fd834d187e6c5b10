load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "usage_test",
    script = "usage.py",
    tags = ["long"],
)
