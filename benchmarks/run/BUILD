# For tests/cost/instructions.
filegroup(
    name = "meter",
    srcs = [
        "meter.py",
        "meter_record.py",
        "processes.py",
    ],
    visibility = ["//tests/cost/instructions:__pkg__"],
)
