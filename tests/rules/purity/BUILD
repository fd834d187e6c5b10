load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_purity_test")

package(default_visibility = ["//visibility:private"])

exports_files(
    [
        "allowed.txt",
        "allowed_base.txt",
        "check.sh",
    ],
    visibility = ["//tests:__subpackages__"],
)

torc_purity_test(
    name = "base_purity_test",
    allowed = "allowed_base.txt",
    core = "//lib/base",
)

cc_library(
    name = "impure",
    testonly = True,
    srcs = ["impure.c"],
    deps = ["//lib/base"],
)

filegroup(
    name = "impure_archive",
    testonly = True,
    srcs = [":impure"],
    output_group = "archive",
)

# Tests that the check refuses an impure library.
sh_test(
    name = "impure_test",
    size = "small",
    srcs = ["impure_test.sh"],
    args = [
        "$(location check.sh)",
        "$(location allowed.txt)",
        "$(locations :impure_archive)",
    ],
    data = [
        "allowed.txt",
        "check.sh",
        ":impure_archive",
    ],
    tags = ["purity"],
)

# Tests that the product has no switches for planted bugs. This is no quick test, because //tests/sim:mutants
# compiles all cores and the simulator a second time.
sh_test(
    name = "mutants_test",
    size = "small",
    srcs = ["mutants_test.sh"],
    args = [
        "$(location //tests/sim:mutants)",
        "$(location //admin:torc-admin)",
        "$(location //router/driver:torc-router)",
        "$(location //shard/driver:torc-shard)",
    ],
    data = [
        "//admin:torc-admin",
        "//router/driver:torc-router",
        "//shard/driver:torc-shard",
        "//tests/sim:mutants",
    ],
    tags = ["harness"],
)
