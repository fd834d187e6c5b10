load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster/install/keys:defs.bzl", "KEYED_DATA")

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
        "//lib/base:zmq",
        "//lib/net:key",
        "//lib/wire:envelope",
        "//lib/wire:proto",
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
