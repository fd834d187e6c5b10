load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_python_test")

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

torc_python_test(
    name = "roles_test",
    script = "roles.py",
    data = [
        ":caller",
        ":forge",
    ],
)
