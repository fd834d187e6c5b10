load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_python_test")

# Builds a torc-shard whose background work falls behind. The linker prefers the changed files to the originals.
[
    genrule(
        name = "plant_" + name,
        testonly = True,
        srcs = [
            "planted.sed",
            source,
        ],
        outs = ["planted_%s.c" % name],
        cmd = ("sed -f $(location planted.sed) $(location {0}) >$@ && " +
               "test $$(diff $(location {0}) $@ | grep -c '^>') -eq 1").format(source),
    )
    for name, source in [
        ("rows", "//shard/machine/rows:rows.c"),
        ("pages", "//shard/machine/rows:pages.c"),
        ("pace", "//shard/leader:pace.c"),
        ("remover", "//shard/leader:remover.c"),
    ]
]

cc_binary(
    name = "torc-shard-planted",
    testonly = True,
    srcs = [
        "planted_pace.c",
        "planted_pages.c",
        "planted_remover.c",
        "planted_rows.c",
        "//shard/driver:main.c",
    ],
    deps = [
        "//lib/base:heap",
        "//lib/base:log",
        "//lib/base:scheduling",
        "//lib/net:process_id",
        "//shard/driver:config",
        "//shard/driver:format",
        "//shard/driver:host",
        "//shard/leader",
        "//shard/machine",
    ],
)

# Workloads on a constant amount of live data: two short ones, three against the planted bugs, and all for minutes on three nodes.
# Without --long only the first runs.
[
    torc_python_test(
        name = name,
        size = size,
        script = "steady.py",
        args = args,
        data = data,
        tags = tags,
    )
    for name, size, args, data, tags in [
        ("steady_test", "large", ["sessions"], [], []),
        ("capped_log_test", "large", ["capped_log"], [], ["long"]),
        (
            "planted_test",
            "large",
            ["--planted=$(location :torc-shard-planted)", "sessions", "rate_limiter", "capped_log"],
            [":torc-shard-planted"],
            ["long"],
        ),
        ("steady_long_test", "enormous", ["--times=10", "--nodes=3"], [], ["exclusive", "long"]),
    ]
]
