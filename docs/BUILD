package(default_visibility = ["//visibility:private"])

# Compared with what it is made from, and typed in by a test.
exports_files(
    [
        "run/alerts.md",
        "run/starting.md",
        "understand/protocols.md",
        "use/commands.md",
    ],
    visibility = ["//tests:__subpackages__"],
)

# The manual of libtorc.
filegroup(
    name = "man",
    srcs = glob(["man/*.3"]),
    visibility = ["//tests:__subpackages__"],
)

# Made from the lists of settings, counters, log events, metrics and problems.
exports_files(
    [
        "run/counters.md",
        "run/events.md",
        "run/metrics.md",
        "run/problems.md",
        "run/settings.md",
    ],
    visibility = ["//tests:__subpackages__"],
)

# The pages that the package torc-admin has.
filegroup(
    name = "packaged",
    srcs = glob([
        "run/*.md",
        "use/*.md",
    ]),
    visibility = ["//tests:__subpackages__"],
)
