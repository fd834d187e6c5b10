load("//tests/cluster:defs.bzl", "torc_python_test")

# All four services pass the same checks: readiness, the log, signals and closed outputs.
torc_python_test(
    name = "frame_test",
    script = "frame.py",
)
