load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "fields_test",
    script = "fields.py",
)
