load("@rules_cc//cc:defs.bzl", "cc_binary")

package(default_visibility = ["//tests:__subpackages__"])

# Each file is a library for LD_PRELOAD.
LIBRARIES = {"lib%s.so" % source[:-2]: source for source in glob(["*.c"])}

[
    cc_binary(
        name = name,
        testonly = True,
        srcs = [source],
        linkshared = True,
    )
    for name, source in LIBRARIES.items()
]

filegroup(
    name = "preload",
    testonly = True,
    srcs = LIBRARIES.keys(),
)
