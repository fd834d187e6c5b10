load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "causes_test",
    script = "causes.py",
)
