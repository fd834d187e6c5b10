package(default_visibility = ["//visibility:private"])

# For the tests of the scripts here.
filegroup(
    name = "files",
    testonly = True,
    srcs = glob(["**"]),
    visibility = ["//tests:__subpackages__"],
)

exports_files(
    [
        "alerts.yml",
        "dashboard.json",
    ],
    visibility = ["//tests/cluster:__subpackages__"],
)
