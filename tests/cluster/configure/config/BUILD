load("//tests/cluster:defs.bzl", "torc_python_test")

[
    torc_python_test(
        name = name + "_test",
        script = "stored.py",
        args = [name],
    )
    for name in [
        "at_once",
        "at_restart",
    ]
]

torc_python_test(
    name = "drain_test",
    script = "stored.py",
    args = ["drain"],
    tags = ["long"],
)

exports_files(["stored.py"])
