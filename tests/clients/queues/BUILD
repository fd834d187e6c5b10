load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Job queues of whole applications, while nodes are killed; docs/use/clients.md has the results.
[
    sh_test(
        name = application + "_test",
        size = "enormous",
        srcs = ["queues.py"],
        args = [application],
        data = CLUSTER_BINARIES + glob(["*_jobs.*"]) + [
            ".npmrc",
            "journal.py",
            "package.json",
            "package-lock.json",
            "//tests/clients:node.sh",
            "//tests/cluster/by_hand:libnames.so",
            "//tests/cluster/by_hand:processes.py",
        ],
        tags = [
            "exclusive",
            "long",
            "process",
        ],
    )
    for application in [
        "bullmq",
        "celery",
        "laravel",
        "rq",
        "sidekiq",
    ]
]
