/* Decodes messages and log entries, and writes what they say in a few words. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "paxos/multipaxos/paxos.h"
#include "paxos/protocols.h"
#include "paxos/raft/raft.h"
#include "shard/group/codec.h"
#include "tests/sim/lockstep/lockstep_int.h"
#include "shard/txn/entry.h"

static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};

/* ---- Requests and entries ---- */

void world_describe_request(struct base_bytes bytes, char *text)
{
    struct wire_request request;
    struct wire_op op;
    enum torc_status status = wire_request_read(bytes, &no_limits, &request);
    TORC_ASSERT(status == TORC_OK);
    for (size_t cursor = 0, i = 0; wire_op_next(&request, &cursor, &op); i++) {
        TORC_ASSERT(op.type == WIRE_OP_ADD);
        lockstep_append(text, "%s%.*s %c= %lld", i == 0 ? "" : ", ", (int)op.key.size,
                        (const char *)op.key.data, (int64_t)op.a < 0 ? '-' : '+',
                        llabs((long long)op.a));
    }
}

/* Returns the name of the operation without "WIRE_OP_" and "TXN_". */
static const char *op_name(enum wire_op_type type)
{
    const char *name = wire_op_info(type)->name;
    return strncmp(name, "TXN_", 4) == 0 ? name + 4 : name;
}

/* Describes an operation that a leader has made itself. */
static void describe_internal(const struct wire_op *op, struct world_entry *entry)
{
    struct txn_entry_prepare prepare;
    struct txn_entry_end end;
    entry->name = op_name(op->type);
    entry->variant = "";
    lockstep_append(entry->text, "%s", entry->name);
    if (op->type == WIRE_OP_TXN_PREPARE && txn_entry_prepare_read(op->value, &prepare) == TORC_OK) {
        lockstep_append(entry->text, "(");
        world_describe_request(prepare.request, entry->text);
        lockstep_append(entry->text, ")");
    } else if (op->type == WIRE_OP_TXN_END && txn_entry_end_read(op->value, &end) == TORC_OK) {
        entry->variant = end.end == TXN_COMMITTED ? "commit" : "abort";
        if (end.end == TXN_COMMITTED)
            entry->committed = end.attempt;
        lockstep_append(entry->text, "(%s)", entry->variant);
    }
}

void world_describe_entry(enum consensus_entry_kind kind, struct base_bytes value,
                          struct world_entry *ret_entry)
{
    struct wire_entry entry;
    *ret_entry = (struct world_entry){.name = "write", .variant = ""};
    if (kind != CONSENSUS_VALUE) {
        TORC_ASSERT(kind == CONSENSUS_BARRIER || kind == CONSENSUS_NOOP);
        ret_entry->name = kind == CONSENSUS_BARRIER ? "barrier" : "no-op";
        lockstep_append(ret_entry->text, "%s", ret_entry->name);
        return;
    }
    enum torc_status status = wire_entry_read(value, &entry);
    TORC_ASSERT(status == TORC_OK);
    struct base_bytes rest = entry.requests;
    for (uint32_t i = 0; i < entry.request_count; i++) {
        struct wire_request request;
        struct wire_op op;
        size_t cursor = 0;
        status = wire_request_read(rest, &no_limits, &request);
        TORC_ASSERT(status == TORC_OK);
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
        lockstep_append(ret_entry->text, "%s", i == 0 ? "" : ", ");
        if ((request.flags & WIRE_REQUEST_INTERNAL) == 0) {
            world_describe_request(request.encoded, ret_entry->text);
            ret_entry->writes = true;
        } else if (wire_op_next(&request, &cursor, &op)) {
            describe_internal(&op, ret_entry);
        }
    }
}

/* ---- Commit protocols ---- */

void world_describe_transaction(const Torc__Wire__Transaction *body, struct base_bytes payload,
                                struct lockstep_event *ret_event, struct txn_attempt *ret_attempt)
{
    static const char *const types[] = {
        [TXN_SAYS_PREPARE] = "PREPARE",
        [TXN_SAYS_COMMIT] = "COMMIT",
        [TXN_SAYS_ABORT] = "ABORT",
        [TXN_SAYS_VOTE] = "VOTE",
        [TXN_SAYS_ACKNOWLEDGE] = "ACKNOWLEDGE",
        [TXN_SAYS_ASK] = "ASK",
        [TXN_SAYS_PRECOMMIT] = "PRECOMMIT",
        [TXN_SAYS_PRECOMMITTED] = "PRECOMMITTED",
        [TXN_SAYS_ABORTED] = "ABORTED",
    };
    static const char *const votes[] = {
        [TXN_VOTE_YES] = "yes", [TXN_VOTE_AGAIN] = "not now", [TXN_VOTE_NO] = "no"};
    struct txn_message message;
    enum torc_status status = shard_codec_transaction_read(body, payload, &message);
    TORC_ASSERT(status == TORC_OK);
    TORC_ASSERT(message.type < sizeof(types) / sizeof(types[0]));
    ret_event->name = types[message.type];
    lockstep_append(ret_event->text, "%s", ret_event->name);
    if (message.type == TXN_SAYS_PREPARE) {
        lockstep_append(ret_event->text, " ");
        world_describe_request(message.payload, ret_event->text);
    } else if (message.type == TXN_SAYS_VOTE) {
        ret_event->variant = votes[message.vote];
        lockstep_append(ret_event->text, " %s", ret_event->variant);
    }
    *ret_attempt = message.attempt;
}

/* ---- Consensus ---- */

static bool is_raft(const struct world *world)
{
    return world->plan.consensus == LOCKSTEP_RAFT;
}

const char *world_slot_word(const struct world *world)
{
    return is_raft(world) ? "index" : "slot";
}

static void describe_generation(const struct world *world, uint64_t round, uint32_t node,
                                char *text)
{
    char name[LOCKSTEP_TEXT_SIZE];
    if (is_raft(world))
        lockstep_append(text, "term %llu", (unsigned long long)round);
    else
        lockstep_append(text, "ballot %llu.%s", (unsigned long long)round,
                        lockstep_names(1u << node, name));
}

void world_describe_promise(const struct world *world, struct base_generation generation,
                            char *text)
{
    char name[LOCKSTEP_TEXT_SIZE];
    lockstep_append(text, "%s", is_raft(world) ? "" : "promise of ");
    describe_generation(world, generation.round, generation.node, text);
    if (is_raft(world) && generation.node != 0)
        lockstep_append(text, ", vote for %s", lockstep_names(1u << generation.node, name));
}

/* Describes the entries of a message, and takes their values off the payload. Returns true if one of
 * them is from an earlier leader. */
static bool describe_entries(const struct world *world, const Torc__Wire__GroupMessage *message,
                             struct base_bytes *payload, char *text)
{
    bool has_earlier = false;
    for (size_t i = 0; i < message->n_entries; i++) {
        const Torc__Wire__Entry *sent = message->entries[i];
        struct world_entry entry;
        world_describe_entry((enum consensus_entry_kind)sent->kind,
                             base_bytes_of(payload->data, sent->value_size), &entry);
        *payload =
            base_bytes_of(payload->data + sent->value_size, payload->size - sent->value_size);
        lockstep_append(text, "%s %s %llu = %s", i == 0 ? ":" : ";", world_slot_word(world),
                        (unsigned long long)sent->slot, entry.text);
        has_earlier = has_earlier || sent->origin->round < message->generation->round;
    }
    return has_earlier;
}

/* Describes the fields that matter for a message's type. Paxos and Raft number their own types
 * apart. */
static void describe_fields(const struct world *world, const Torc__Wire__GroupMessage *message,
                            char *text)
{
    unsigned long long first = message->first, last = message->last, decided = message->decided;
    unsigned long long term = message->other != NULL ? message->other->round : 0;
    switch (message->type) {
    case PAXOS_PREPARE:
        lockstep_append(text, ": what have you accepted from slot %llu on?", first);
        break;
    case PAXOS_PROMISE:
        lockstep_append(text, "%s", message->n_entries == 0 ? ": nothing" : "");
        break;
    case PAXOS_ACCEPTED:
    case PAXOS_LEARN:
        lockstep_append(text, ": slot %llu", first);
        if (last != first)
            lockstep_append(text, " to %llu", last);
        break;
    case RAFT_REQUEST_VOTE:
        lockstep_append(text, ": my log ends with index %llu of term %llu", last, term);
        break;
    case RAFT_APPEND:
        lockstep_append(text, ", after index %llu", first - 1);
        if (term != 0)
            lockstep_append(text, " of term %llu", term);
        break;
    case RAFT_APPENDED:
        lockstep_append(text, ": I have your log up to index %llu", last);
        break;
    case RAFT_MISMATCH:
        lockstep_append(text, ": our logs agree at most up to index %llu", last);
        break;
    case REPLICA_HEARTBEAT:
        lockstep_append(text, ": %s up to %s %llu", is_raft(world) ? "committed" : "chosen",
                        world_slot_word(world), decided);
        break;
    default:
        break;
    }
}

bool world_describe_consensus(const struct world *world, const Torc__Wire__GroupMessage *message,
                              struct base_bytes *payload, struct lockstep_event *ret_event)
{
    const struct consensus_type *type =
        consensus_protocol_type(is_raft(world) ? CONSENSUS_RAFT : CONSENSUS_PAXOS);
    ret_event->name = type->message_name((uint8_t)message->type);
    lockstep_append(ret_event->text, "%s", ret_event->name);
    if (message->type == REPLICA_CANVASS_REPLY) {
        ret_event->variant = (message->flags & REPLICA_YES) != 0 ? "yes" : "no";
        lockstep_append(ret_event->text, " %s", ret_event->variant);
    } else if (message->type != REPLICA_CANVASS && message->generation != NULL) {
        lockstep_append(ret_event->text, " ");
        describe_generation(world, message->generation->round, message->generation->node,
                            ret_event->text);
    }
    describe_fields(world, message, ret_event->text);
    if (describe_entries(world, message, payload, ret_event->text))
        ret_event->variant = "earlier";
    return message->type != REPLICA_HEARTBEAT && message->type != REPLICA_HEARTBEAT_REPLY;
}
