FILES = [
    "//docs:reference/settings.md",
    "//tests/unit/shard:settings/at_once_test.c",
    "//tests/unit/router:settings/at_once_test.c",
    "//tests/cluster/configure/config:stored.py",
]

sh_test(
    name = "at_once_test",
    size = "small",
    srcs = ["at_once_test.sh"],
    args = ["$(location %s)" % file for file in FILES],
    data = FILES,
    tags = ["unit"],
)
