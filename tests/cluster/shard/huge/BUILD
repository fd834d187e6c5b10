load("//tests/cluster:defs.bzl", "torc_python_test")

# The latency of other keys beside collections of ten million elements.
torc_python_test(
    name = "huge_test",
    size = "large",
    script = "huge.py",
    tags = [
        "exclusive",
        "long",
    ],
)
