"""The native Python rules, which Bazel's own BUILD files load from here."""

py_binary = native.py_binary
py_library = native.py_library
py_test = native.py_test
