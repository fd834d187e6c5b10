load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "hot_test",
    script = "hot.py",
    with_cluster = True,
)
