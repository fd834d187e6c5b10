# This file makes the folder a package, so that the groups can load defs.bzl.
