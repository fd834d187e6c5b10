load("//tests/cluster:defs.bzl", "torc_python_test")

# Hot GETs of split values around changes, a restore and moves, and a deep pipeline of large values.
[
    torc_python_test(
        name = case + "_test",
        script = "values.py",
        args = [case],
        tags = tags,
    )
    for case, tags in [
        ("hot_values", []),
        ("moves", ["long"]),
    ]
]
