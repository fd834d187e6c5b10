load("//tests/cluster:defs.bzl", "torc_python_test")

# Dry runs of the commands that change users, access keys, limits and files.
torc_python_test(
    name = "plans_test",
    script = "plans.py",
    tags = ["long"],
)
