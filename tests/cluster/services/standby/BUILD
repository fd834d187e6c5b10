load("//tests/cluster:defs.bzl", "torc_python_test")

# Two clusters: switch, promotion, pause, and what `standby follow` refuses.
torc_python_test(
    name = "standby_test",
    size = "large",
    script = "standby.py",
)

# With more nodes, and with a switch that is killed at many more moments.
torc_python_test(
    name = "switches_test",
    size = "large",
    script = "standby.py",
    args = [
        "switches_there_and_back",
        "loses_only_what_promote_says",
    ],
    env = {"TORC_TEST_LONG": "1"},
    tags = ["long"],
)
