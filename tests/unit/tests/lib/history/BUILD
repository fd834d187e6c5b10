load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "register",
    testonly = True,
    srcs = ["register.c"],
    hdrs = ["register.h"],
    deps = [
        "//lib/base",
        "//tests/lib/history",
    ],
)

torc_unit_test(
    name = "check_test",
    size = "medium",
    deps = [
        ":register",
        "//tests/lib:counting",
        "//tests/lib:slowdown",
        "//tests/lib/history",
    ],
)

torc_unit_test(
    name = "cycles_test",
    deps = ["//tests/lib/history:cycles"],
)

torc_unit_test(
    name = "model_test",
    deps = [
        ":register",
        "//tests/lib/history",
    ],
)

torc_unit_test(
    name = "text_test",
    deps = [
        ":register",
        "//tests/lib:counting",
        "//tests/lib/history",
    ],
)

torc_purity_test(
    name = "history_purity_test",
    core = "//tests/lib/history",
)
