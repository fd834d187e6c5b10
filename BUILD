package(default_visibility = ["//visibility:private"])

exports_files(["README.md"])

# For other workspaces (docs/use/libtorc.md).
alias(
    name = "libtorc",
    actual = "//router/libtorc:for_workspaces",
    tags = ["manual"],
    visibility = ["//visibility:public"],
)
