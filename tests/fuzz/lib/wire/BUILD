package(default_visibility = ["//visibility:private"])
load("//tests:defs.bzl", "torc_fuzz_test", "torc_planted_bugs_test")

filegroup(
    name = "envelope_corpus",
    srcs = glob(["corpus/envelope/*"]),
)

torc_fuzz_test(
    name = "envelope_fuzz",
    corpus = [":envelope_corpus"],
    deps = ["//lib/wire:envelope"],
)

torc_planted_bugs_test(
    name = "envelope_bugs_test",
    bugs = {
        "head": "s/message.size < WIRE_ENVELOPE_SIZE/message.size < sizeof(magic)/",
        "sizes": "s/rest_size != message.size - WIRE_ENVELOPE_SIZE/rest_size > message.size/",
        "checksum": "s/base_get_le64(at + AT_CHECKSUM) != checksum(at, (size_t)rest_size)/false/",
        "zero": "s/base_get_le16(at + AT_ZERO) != 0/false/",
        "type": "s/return false;/return true;/",
    },
    core = "//lib/wire:envelope.c",
    corpus = ":envelope_corpus",
    fuzz = "envelope_fuzz",
    deps = ["//lib/wire:envelope"],
)

filegroup(
    name = "proto_corpus",
    srcs = glob(["corpus/proto/*"]),
)

torc_fuzz_test(
    name = "proto_fuzz",
    corpus = [":proto_corpus"],
    deps = [
        "//lib/wire:body",
        "//tests/lib:counting",
    ],
)

torc_planted_bugs_test(
    name = "proto_bugs_test",
    bugs = {
        "bound": "s/if (wanted > room)/if (wanted > SIZE_MAX - room)/",
        "overlap": "s/chunk->used += size;/chunk->used += size - size % 48;/",
        "leak": "s/base_free(arena->allocator, chunk, sizeof(\\*chunk) + chunk->size);//",
    },
    core = "//lib/wire:body.c",
    corpus = ":proto_corpus",
    fuzz = "proto_fuzz",
    deps = [
        "//lib/wire:body",
        "//tests/lib:counting",
    ],
)

filegroup(
    name = "op_corpus",
    srcs = glob(["corpus/op/*"]),
)

torc_fuzz_test(
    name = "op_fuzz",
    corpus = [":op_corpus"],
    deps = ["//lib/wire:op"],
)

torc_planted_bugs_test(
    name = "op_bugs_test",
    bugs = {
        "head": "s/bytes.size < WIRE_OP_HEADER_SIZE ||/bytes.size < 1 ||/",
        "size": "s/if (size > bytes.size)/if (size > bytes.size + 4096)/",
        "zero": "s/ || base_get_le16(bytes.data + 6) != 0//",
        "count": "s/return cursor == request->ops.size ?/return cursor > 0 ?/",
        "flags": "s/return !wire_request_writes(request);/return true;/",
        "leader": "s/is_leaders(&op) != internal/internal > op.key.size/",
        "result": "s/base_get_le32(at + 4) > rest - WIRE_RESULT_HEADER_SIZE/rest == 0/",
        "error": "s/(unsigned)result->error != 0/false/",
        "key": "s/size > rest - WIRE_KEY_HEADER_SIZE/size > rest/",
    },
    core = "//lib/wire:op.c",
    corpus = ":op_corpus",
    fuzz = "op_fuzz",
    deps = ["//lib/wire:op"],
)

filegroup(
    name = "topic_sync_corpus",
    srcs = glob(["corpus/topic_sync/*"]),
)

torc_fuzz_test(
    name = "topic_sync_fuzz",
    corpus = [":topic_sync_corpus"],
    deps = ["//lib/wire:topics"],
)

filegroup(
    name = "relay_corpus",
    srcs = glob(["corpus/relay/*"]),
)

torc_fuzz_test(
    name = "relay_fuzz",
    corpus = [":relay_corpus"],
    deps = ["//lib/wire:relay"],
)

torc_planted_bugs_test(
    name = "relay_bugs_test",
    bugs = {
        "size": "s/if (size > rest->size /if (size > rest->size + 8 /",
        "rest": "s/return messages.size == 0;/return true;/",
    },
    core = "//lib/wire:relay.c",
    corpus = ":relay_corpus",
    fuzz = "relay_fuzz",
    deps = ["//lib/wire:relay"],
)

# op_fuzz reads covers too.
torc_planted_bugs_test(
    name = "cover_bugs_test",
    bugs = {
        "size": "s/bytes->size < wire_cover_size(count)/bytes->size < bits_size(count)/",
    },
    core = "//lib/wire:cover.c",
    corpus = ":op_corpus",
    fuzz = "op_fuzz",
    deps = ["//lib/wire:op"],
)

filegroup(
    name = "changes_corpus",
    srcs = glob(["corpus/changes/*"]),
)

torc_fuzz_test(
    name = "changes_fuzz",
    corpus = [":changes_corpus"],
    deps = ["//lib/wire:op"],
)

torc_planted_bugs_test(
    name = "changes_bugs_test",
    bugs = {
        "size": "s/body.size > bytes.size - HEAD_SIZE/body.size > bytes.size/",
        "numbers": "s/body.size != NUMBERS_SIZE/body.size < NUMBERS_SIZE/",
        "slots": "s/result.number > result.version/false/",
        "results": "s/answer->result_count != 1/answer->result_count == 0/",
    },
    core = "//lib/wire:changes.c",
    corpus = ":changes_corpus",
    fuzz = "changes_fuzz",
    deps = ["//lib/wire:op"],
)

filegroup(
    name = "skim_corpus",
    srcs = glob(["corpus/skim/*"]),
)

torc_fuzz_test(
    name = "skim_fuzz",
    corpus = [":skim_corpus"],
    deps = [
        "//lib/wire:op",
        "//lib/wire:skim",
    ],
)

torc_planted_bugs_test(
    name = "skim_bugs_test",
    bugs = {
        "request": "s/ || size > skim->requests.size//",
        "op": "s/if (size > skim->ops.size)/if (size > skim->ops.size + 8)/",
        "skip": "s/\\*skip -= skim->op_count;//",
    },
    core = "//lib/wire:skim.c",
    corpus = ":skim_corpus",
    fuzz = "skim_fuzz",
    deps = [
        "//lib/wire:op",
        "//lib/wire:skim",
    ],
)

filegroup(
    name = "bundle_corpus",
    srcs = glob(["corpus/bundle/*"]),
)

torc_fuzz_test(
    name = "bundle_fuzz",
    corpus = [":bundle_corpus"],
    deps = ["//lib/wire:body"],
)

torc_planted_bugs_test(
    name = "bundle_bugs_test",
    bugs = {
        "short": "s/size == envelope->payload.size/size >= envelope->payload.size/",
        "long": "s/size == envelope->payload.size/size <= envelope->payload.size/",
    },
    core = "//lib/wire:bundle.c",
    corpus = ":bundle_corpus",
    fuzz = "bundle_fuzz",
    deps = ["//lib/wire:body"],
)

filegroup(
    name = "confirm_corpus",
    srcs = glob(["corpus/confirm/*"]),
)

torc_fuzz_test(
    name = "confirm_fuzz",
    corpus = [":confirm_corpus"],
    deps = ["//lib/wire:op"],
)

torc_planted_bugs_test(
    name = "confirm_bugs_test",
    bugs = {
        "rest": "s/ || bytes.size % ID_SIZE != 0//",
        "order": "s/ret_claim->voters\\[i\\] <= before/before == UINT64_MAX/",
        "size": "s/rest->size < WIRE_CONFIRMATION_SIZE/rest->size < AT_GROUP/",
    },
    core = "//lib/wire:confirm.c",
    corpus = ":confirm_corpus",
    fuzz = "confirm_fuzz",
    deps = ["//lib/wire:op"],
)

filegroup(
    name = "waits_corpus",
    srcs = glob(["corpus/waits/*"]),
)

torc_fuzz_test(
    name = "waits_fuzz",
    corpus = [":waits_corpus"],
    deps = ["//lib/wire:op"],
)

torc_planted_bugs_test(
    name = "waits_bugs_test",
    bugs = {
        "cause": "s/byte < WIRE_CAUSE_COUNT ?/byte <= WIRE_CAUSE_COUNT + 1 ?/",
        "size": "s/if (rest->size < size)/if (rest->size + 4 < size)/",
    },
    core = "//lib/wire:waits.c",
    corpus = ":waits_corpus",
    fuzz = "waits_fuzz",
    deps = ["//lib/wire:op"],
)

filegroup(
    name = "forward_corpus",
    srcs = glob(["corpus/forward/*"]),
)

torc_fuzz_test(
    name = "forward_fuzz",
    corpus = [":forward_corpus"],
    deps = ["//lib/wire:body"],
)

torc_planted_bugs_test(
    name = "forward_bugs_test",
    bugs = {
        "anybody": "s/outer->node != 0/outer != NULL/",
        "nested": "s/type == WIRE_TYPE_RELAY/type >= WIRE_TYPE_RELAY/",
    },
    core = "//lib/wire:forward.c",
    corpus = ":forward_corpus",
    fuzz = "forward_fuzz",
    deps = ["//lib/wire:body"],
)

filegroup(
    name = "host_lists_corpus",
    srcs = glob(["corpus/host_lists/*"]),
)

torc_fuzz_test(
    name = "host_lists_fuzz",
    corpus = [":host_lists_corpus"],
    deps = ["//lib/wire:routers"],
)

torc_planted_bugs_test(
    name = "host_lists_bugs_test",
    bugs = {
        "size": "s/len % WIRE_HOST_LIST_SIZE == 0/len > 0/",
        "tie": "s/return one->list.hash > other->list.hash/return false/",
    },
    core = "//lib/wire:host_lists.c",
    corpus = ":host_lists_corpus",
    fuzz = "host_lists_fuzz",
    deps = ["//lib/wire:routers"],
)
