load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

filegroup(
    name = "applications",
    srcs = glob(["*_jobs.*"]) + [
        ".npmrc",
        "journal.py",
        "package.json",
        "package-lock.json",
        "queues.py",
        "//tests/compat/clients:node.sh",
    ],
    visibility = ["//tests/cluster/data/moving_in:__pkg__"],
)

# Job queues of whole applications, while nodes are killed; docs/use/clients.md has the results.
[
    sh_test(
        name = name + "_test",
        size = "enormous",
        srcs = ["queues.py"],
        args = args,
        data = CLUSTER_BINARIES + [
            ":applications",
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
        ],
        tags = [
            "exclusive",
            "long",
            "process",
        ],
    )
    for name, args in {
        "bullmq": ["bullmq"],
        "bullmq_bulk": ["bullmq --bulk"],
        "celery": ["celery"],
        "laravel": ["laravel"],
        "laravel_bulk": ["laravel --bulk"],
        "rq": ["rq"],
        "sidekiq": ["sidekiq"],
    }.items()
]
