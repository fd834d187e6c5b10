load("//tests:defs.bzl", "torc_fuzz_test")

package(default_visibility = ["//visibility:private"])

torc_fuzz_test(
    name = "step_fuzz",
    corpus = glob(["corpus/step/*"]),
    deps = [
        "//lib/wire:proto",
        "//ring/cluster",
        "//ring/cluster:map",
        "//tests/fuzz:input",
        "//tests/unit/ring/order:rig",
    ],
)
