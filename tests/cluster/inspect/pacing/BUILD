load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "disk_test",
    script = "limits.py",
    args = ["a_slow_disk_is_named"],
)

# Which limit comes first in these cases depends on the speed of the machine.
torc_python_test(
    name = "others_test",
    size = "large",
    script = "limits.py",
    alone = True,
    args = [
        "compactions_are_named",
        "a_slow_follower_is_named",
        "saturated_loops_are_named",
    ],
    tags = ["long"],
)
