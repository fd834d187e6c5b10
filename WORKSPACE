# torc builds without a network: the repositories that Bazel's default workspace would download are
# small local folders under tools/build/, and every library is Debian's (see lib/base/BUILD and friends).
workspace(name = "torc")

load("//:deps.bzl", "torc_deps")

torc_deps()
