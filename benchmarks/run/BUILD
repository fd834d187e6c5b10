# For tests/instructions.
filegroup(
    name = "meter",
    srcs = [
        "meter.py",
        "meter_record.py",
        "processes.py",
    ],
    visibility = ["//tests/instructions:__pkg__"],
)
