load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [
    "//admin/backup:__pkg__",
    "//admin/history:__subpackages__",
    "//admin/standby:__pkg__",
    "//benchmarks/cuts:__pkg__",
    "//tests:__subpackages__",
])

# The protocol of a cut, and the budget of a series of cuts. They do no I/O, so tests/traffic runs them too.
cc_library(
    name = "instant",
    srcs = [
        "budget.c",
        "instant.c",
        "survey.c",
        "survey.h",
    ],
    hdrs = [
        "budget.h",
        "instant.h",
        "rows.h",
    ],
    deps = [
        "//base",
        "//cluster",
        "//cluster:map",
        "//wire:body",
        "//wire:proto",
    ],
)

# Takes and reads cuts of a real cluster.
cc_library(
    name = "cut",
    srcs = [
        "cut.c",
        "lines.c",
    ],
    hdrs = [
        "cut.h",
        "lines.h",
    ],
    deps = [
        ":instant",
        "//admin/cli",
        "//admin/client",
        "//base",
        "//base:descriptors",
        "//cluster:map",
        "//net",
        "//wire:body",
    ],
)
