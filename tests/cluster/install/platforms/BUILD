load("//tests/cluster:defs.bzl", "torc_python_test")

# These tests install Debian systems from the machine's mirror, and need root. They run alone, since installers and
# compilers would stall other tests. "external": they read files of the checkout, of which Bazel does not know.
[
    torc_python_test(
        name = name + "_test",
        size = "enormous",
        alone = True,
        data = ["//tests/cluster/install/packages:parts"],
        script = name + ".py",
        tags = [
            "external",
            "long",
        ],
    )
    for name in [
        "archive",
        "arm64",
        "image",
        "units",
    ]
]
