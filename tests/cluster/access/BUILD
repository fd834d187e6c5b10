load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster/keys:defs.bzl", "KEYED_DATA")

cc_binary(
    name = "caller",
    testonly = True,
    srcs = ["caller.c"],
    deps = [
        "//router:torc_h",
        "//router/libtorc/driver:torc",
    ],
)

cc_binary(
    name = "forge",
    testonly = True,
    srcs = ["forge.c"],
    deps = [
        "//base:zmq",
        "//net:key",
        "//wire:envelope",
        "//wire:proto",
    ],
)

sh_test(
    name = "roles_test",
    size = "medium",
    srcs = ["roles.py"],
    data = KEYED_DATA + [
        ":caller",
        ":forge",
    ],
    tags = ["process"],
)
