load("@rules_cc//cc:defs.bzl", "cc_binary")

package(default_visibility = ["//visibility:private"])

cc_binary(
    name = "script",
    testonly = True,
    srcs = ["script.c"],
    deps = [
        "//lib/base",
        "//lib/collection",
        "//tests/unit/lib/collection:on_machine",
        "//tests/unit/lib/collection:stored",
    ],
)

# `bazel-bin/tests/golden/collection/script writes.txt` prints the file with the present results.
sh_test(
    name = "writes_test",
    size = "small",
    srcs = ["//tests/golden/router:golden_test.sh"],
    args = [
        "$(location :script)",
        "$(location writes.txt)",
    ],
    data = [
        "writes.txt",
        ":script",
    ],
    tags = [
        "golden",
        "slow",  # With sanitizers, the whole state machine would be compiled again.
    ],
)
