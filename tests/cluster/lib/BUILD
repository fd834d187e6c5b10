load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests/cluster:defs.bzl", "torc_python_test")

package(default_visibility = ["//tests:__subpackages__"])

# Ports that no other test takes.
cc_library(
    name = "ports",
    testonly = True,
    srcs = ["ports.c"],
    hdrs = ["ports.h"],
    deps = ["//lib/base"],
)

# A real cluster under torc-admin dev.
cc_library(
    name = "cluster",
    testonly = True,
    srcs = ["cluster.c"],
    hdrs = ["cluster.h"],
    linkopts = ["-lpthread"],
    deps = [
        ":ports",
        "//lib/base",
        "//lib/base:jansson",
        "//tests/lib:long",
        "//tests/lib:scratch",
    ],
)

# Redis clients, and many of them with recorded histories.
cc_library(
    name = "client",
    testonly = True,
    srcs = ["client.c"],
    hdrs = ["client.h"],
    deps = [
        "//lib/base",
        "//lib/base:hiredis",
    ],
)

cc_library(
    name = "workload",
    testonly = True,
    srcs = ["workload.c"],
    hdrs = ["workload.h"],
    deps = [
        ":client",
        ":cluster",
        "//lib/base",
        "//tests/lib/history",
    ],
)

# Programs beside a cluster, such as a second router.
cc_library(
    name = "beside",
    testonly = True,
    srcs = ["beside.c"],
    hdrs = ["beside.h"],
    deps = [
        ":client",
        ":cluster",
    ],
)

# Writes at a steady rate, to see when a group could not be written.
cc_library(
    name = "probe",
    testonly = True,
    srcs = ["probe.c"],
    hdrs = ["probe.h"],
    deps = [
        ":cluster",
        "//lib/base:hiredis",
    ],
)

# Handles of libtorc.
cc_library(
    name = "seeds",
    testonly = True,
    srcs = ["seeds.c"],
    hdrs = ["seeds.h"],
    deps = [
        ":cluster",
        "//router:torc_h",
        "//router/libtorc/driver:torc",
    ],
)

# redis-server beside a cluster, and connections to either.
cc_library(
    name = "redis",
    testonly = True,
    srcs = ["redis.c"],
    hdrs = ["redis.h"],
    deps = [
        ":cluster",
        ":ports",
        "//lib/base",
    ],
)

# Random commands of the router's table, and the known differences from Redis.
cc_library(
    name = "grammar",
    testonly = True,
    srcs = [
        "grammar.c",
        "grammar_elements.c",
        "grammar_elements.h",
        "grammar_fields.c",
        "grammar_newer.c",
        "grammar_streams.c",
        "grammar_table.c",
        "grammar_table.h",
        "known.c",
        "known_later.c",
    ],
    hdrs = [
        "grammar.h",
        "known.h",
        "known_later.h",
    ],
    linkopts = ["-lm"],
    deps = [
        ":cluster",
        ":redis",
        "//lib/base",
        "//router/command",
        "//router/dispatch",
        "//router/resp",
    ],
)

# The Python package tests.cluster.lib, and the files that its modules read.
filegroup(
    name = "python",
    testonly = True,
    srcs = glob(["*.py"]) + [
        "//packaging:alerts.yml",
        "//tests:__init__.py",
        "//tests/cluster/lib/preload",
    ],
)

# The main() of a torc_python_test that has `with_cluster`.
exports_files(["run_script.c"])

torc_python_test(
    name = "ports_test",
    size = "small",
    script = "ports_test.py",
)
