load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "unix_socket_test",
    script = "unix_socket.py",
)
