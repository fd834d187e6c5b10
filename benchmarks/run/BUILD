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

# For tests/cost/width.
filegroup(
    name = "width_shapes",
    srcs = [
        "processes.py",
        "width_client.py",
        "width_data.py",
        "width_shapes.py",
    ],
    visibility = ["//tests/cost/width:__pkg__"],
)
