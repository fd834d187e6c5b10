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
    ],
)

torc_fuzz_test(
    name = "change_fuzz",
    corpus = glob(["corpus/change/*"]),
    deps = [
        "//lib/wire:proto",
        "//ring/cluster",
        "//tests/fuzz:input",
    ],
)

torc_fuzz_test(
    name = "recovery_fuzz",
    corpus = glob(["corpus/recovery/*"]),
    deps = [
        "//lib/wire:proto",
        "//ring/cluster",
        "//tests/fuzz:input",
        "//tests/lib:simple_map",
    ],
)

torc_planted_bugs_test(
    name = "codec_bugs_test",
    bugs = {
        "bits": "s/birth->vnodes.i. >= vnodes/birth->vnodes[i] >= vnodes * 1000/",
        "ring": "s/ring->n_owners == (size_t)1 << ring->vnode_bits/ring->n_owners > 0/",
        "flaw": "s/cluster_map_flaw(&read) == NULL/true/",
    },
    core = "//ring/cluster:codec.c",
    corpus = ":codec_corpus",
    fuzz = "codec_fuzz",
    deps = [
        "//lib/wire:proto",
        "//ring/cluster",
    ],
)
