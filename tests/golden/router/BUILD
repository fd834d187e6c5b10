load("@rules_cc//cc:defs.bzl", "cc_binary")

package(default_visibility = ["//visibility:private"])

exports_files(
    ["golden_test.sh"],
    visibility = ["//tests/golden:__subpackages__"],
)

cc_binary(
    name = "script",
    testonly = True,
    srcs = ["script.c"],
    deps = [
        "//lib/base",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//ring",
        "//router",
        "//router/connection",
        "//router/courier",
        "//tests/lib:counting",
        "//tests/lib:forget_leader",
        "//tests/lib:simple_map",
        "//tests/lib/presets:router",
    ],
)

# `bazel-bin/tests/golden/router/script X.txt` prints X.txt with the present actions. Commit such a
# change only with its reason.
[
    sh_test(
        name = file[:-len(".txt")] + "_test",
        size = "small",
        srcs = ["golden_test.sh"],
        args = [
            "$(location :script)",
            "$(location %s)" % file,
        ],
        data = [
            file,
            ":script",
        ],
        tags = [
            "cores",
            "golden",
        ],
    )
    for file in glob(["*.txt"])
]
