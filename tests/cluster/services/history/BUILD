load("//tests/cluster:defs.bzl", "torc_python_test")

# `history record` as a service, and `history stop`.
torc_python_test(
    name = "record_test",
    script = "record.py",
)
