package(default_visibility = ["//visibility:private"])

exports_files(
    ["__init__.py"],
    visibility = ["//tests/cluster/lib:__pkg__"],
)
