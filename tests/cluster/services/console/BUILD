load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_python_test")

# Debian's Chromium drives the console of a real cluster.
torc_python_test(
    name = "browser_test",
    size = "large",
    script = "incident.py",
    data = [
        "large.js",
        ":caller",
    ],
    tags = ["long"],
)

torc_python_test(
    name = "outages_test",
    size = "large",
    script = "outages.py",
    tags = ["long"],
)

cc_binary(
    name = "caller",
    testonly = True,
    srcs = ["caller.c"],
    deps = [
        "//router:torc_h",
        "//router/libtorc/driver:torc",
    ],
)
