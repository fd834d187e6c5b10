exports_files(
    ["workload.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)
