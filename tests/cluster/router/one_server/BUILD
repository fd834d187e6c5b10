load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "one_server_test",
    script = "one_server.py",
)
