load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "tools_test",
    size = "enormous",
    script = "tools.py",
    alone = True,
    tags = ["long"],
)
