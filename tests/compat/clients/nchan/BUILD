load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "nchan_test",
    script = "nchan.py",
)
