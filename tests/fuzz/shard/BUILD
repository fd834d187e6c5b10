load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_fuzz_test", "torc_planted_bugs_test")

package(default_visibility = ["//visibility:private"])

filegroup(
    name = "codec_corpus",
    srcs = glob(["corpus/codec/*"]),
)

torc_fuzz_test(
    name = "codec_fuzz",
    corpus = [":codec_corpus"],
    deps = [
        "//lib/wire:proto",
        "//ring/cluster",
        "//shard/group",
    ],
)

torc_fuzz_test(
    name = "machine_fuzz",
    corpus = glob(["corpus/machine/*"]),
    deps = [
        "//shard/txn",
        "//tests/fuzz:input",
        "//tests/lib:machine_fixture",
        "//tests/lib:round_steps",
    ],
)

torc_fuzz_test(
    name = "journal_fuzz",
    corpus = glob(["corpus/journal/*"]),
    deps = ["//shard/machine"],
)

torc_fuzz_test(
    name = "pending_bytes_fuzz",
    corpus = glob(["corpus/pending_bytes/*"]),
    deps = ["//shard/machine"],
)

torc_fuzz_test(
    name = "cost_fuzz",
    corpus = glob(["corpus/cost/*"]),
    deps = [
        "//tests/fuzz:input",
        "//tests/lib:machine_fixture",
    ],
)

torc_fuzz_test(
    name = "collections_fuzz",
    corpus = glob(["corpus/collections/*"]),
    deps = [
        "//lib/collection",
        "//tests/fuzz:input",
        "//tests/unit/lib/collection:on_machine",
    ],
)

cc_library(
    name = "snapshot_input",
    testonly = True,
    hdrs = ["snapshot_input.h"],
    deps = [
        "//shard/snapshot",
        "//tests/fuzz:input",
    ],
)

torc_fuzz_test(
    name = "snapshot_fuzz",
    corpus = glob(["corpus/snapshot/*"]),
    deps = [
        ":snapshot_input",
        "//shard/snapshot",
        "//tests/lib:counting",
        "//tests/sim/store:sim_kv",
    ],
)

torc_fuzz_test(
    name = "node_fuzz",
    corpus = glob(["corpus/node/*"]),
    deps = [
        ":snapshot_input",
        "//lib/wire:proto",
        "//ring/cluster",
        "//shard/group",
        "//shard/leader",
        "//tests/fuzz:input",
        "//tests/lib:trio_txn",
    ],
)

torc_fuzz_test(
    name = "recover_fuzz",
    corpus = glob(["corpus/recover/*"]),
    deps = [
        "//ring/cluster",
        "//shard/node",
        "//tests/fuzz:input",
        "//tests/lib:trio_recover",
    ],
)

torc_fuzz_test(
    name = "usage_fuzz",
    corpus = glob(["corpus/usage/*"]),
    deps = [
        "//tests/fuzz:input",
        "//tests/lib:trio_balance",
    ],
)

torc_planted_bugs_test(
    name = "codec_bugs_test",
    bugs = {
        "payload": "s/size > payload.size - .payload_at/size > payload.size + 64/",
        "slots": "s/message->slot <= slot_before ||/message->slot + 1 < slot_before ||/",
        "release": "s/i < message->entry_count; i++/i + 1 < message->entry_count; i++/",
        "counting": "s/body->counting > MOVE_COUNTING_DONE/false/",
    },
    core = "//shard/group:codec.c",
    corpus = ":codec_corpus",
    fuzz = "codec_fuzz",
    deps = [
        "//lib/wire:proto",
        "//ring/cluster",
        "//shard/group",
    ],
)
