load("//tests/cluster:defs.bzl", "torc_python_test")

# The help, text, JSON and exit status of all commands. It can compare them with those of another build.
torc_python_test(
    name = "outputs_test",
    size = "large",
    script = "outputs.py",
    tags = ["long"],
)
