load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "automatic_test",
    script = "automatic.py",
)
