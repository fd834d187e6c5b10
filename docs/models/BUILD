package(default_visibility = ["//visibility:private"])

exports_files(
    [
        "README.md",
        "check.sh",
        "install.pml",
        "lease.pml",
        "log.pml",
    ],
    visibility = ["//tests/models:__pkg__"],
)
