package(default_visibility = ["//visibility:private"])

exports_files(
    ["envelope_1.txt"],
    visibility = ["//tests/unit/lib/wire:__pkg__"],
)
