"""Bazel's own BUILD files load this rule, for targets that torc does not use."""

def bzl_library(**_attributes):
    pass
