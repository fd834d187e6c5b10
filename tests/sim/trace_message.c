/* With --trace, prints what each message says: below the line about its sending, one line for each
 * consensus message, entry, request and answer in it. */
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "paxos/shared/messages.h"
#include "tests/sim/protocol.h"
#include "tests/sim/sim.h"
#include "shard/txn/message.h"
#include "lib/wire/bundle.h"
#include "lib/wire/relay.h"

static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};

static void begin(const struct sim *sim, const struct sim_head *head, uint32_t group)
{
    char from[8], to[8];
    printf("%12llu %-4s . to %s: group %u", (unsigned long long)sim->now_us,
           sim_place_name(head->from, from), sim_place_name(head->to, to), group);
}

/* Prints a group's clock: milliseconds of wall time, and ticks. */
static void print_clock(const char *label, uint64_t clock)
{
    printf(" %s %llu.%llu", label, (unsigned long long)base_hlc_to_ms(clock),
           (unsigned long long)(clock & (base_hlc_from_ms(1) - 1)));
}

static void print_generation(const char *label, const Torc__Wire__Generation *generation)
{
    if (generation != NULL)
        printf(" %s %llu.%u", label, (unsigned long long)generation->round, generation->node);
}

static void print_round_id(struct wire_round_id id)
{
    printf("round %llu of %llu.%llu", (unsigned long long)id.number,
           (unsigned long long)(id.router.high & ~WIRE_ROUND_BIT),
           (unsigned long long)id.router.low);
}

static void print_cuts(struct base_bytes cuts)
{
    for (size_t at = 0; at < cuts.size; at += WIRE_ROUND_CUT_SIZE)
        printf(" without %u..%u", base_get_le16(cuts.data + at),
               base_get_le16(cuts.data + at + 2) - 1);
}

static void print_round_step(const struct wire_request *request, const struct wire_op *op)
{
    struct wire_round_prepare prepare;
    struct wire_round_decision decision;
    struct base_bytes list;
    print_round_id(wire_round_id_of(request->client, op->b));
    if (op->type == WIRE_OP_ROUND_PREPARE && wire_round_prepare_read(op->value, &prepare)) {
        printf(" ordered by group %u, positions", prepare.orderer);
        for (size_t at = 0; at < prepare.positions.size; at += 2)
            printf(" %u", base_get_le16(prepare.positions.data + at));
    } else if (op->type == WIRE_OP_ROUND_DECIDE && wire_round_decision_read(op->value, &decision)) {
        print_cuts(decision.cuts);
    } else if (wire_round_commit_read(op->value, &(uint32_t){0}, &list)) {
        printf(" list");
        for (struct wire_round_place place; wire_round_place_next(&list, &place); putchar(']')) {
            printf(" [");
            print_round_id(place.id);
            print_cuts(place.cuts);
        }
    }
}

static void print_op(const struct wire_request *request, const struct wire_op *op)
{
    printf(", %s ", sim_op_name(op->type));
    if (wire_op_info(op->type)->kind == WIRE_KIND_ROUND)
        print_round_step(request, op);
    else if (wire_op_info(op->type)->kind == WIRE_KIND_STAGE)
        printf("%08x/%llu", (uint32_t)base_key_stage_id(op->key).number, (unsigned long long)op->a);
    else
        printf("%.*s", (int)op->key.size, (const char *)op->key.data);
}

/* Prints a sequence of requests: their ids, or everything. */
static void print_requests(struct base_bytes rest, uint32_t count, bool full)
{
    struct wire_request request;
    for (uint32_t i = 0; i < count; i++) {
        if (wire_request_read(rest, &no_limits, &request) != TORC_OK)
            return;
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
        printf("%s %llu of %llu.%llu", i == 0 ? " request" : ",",
               (unsigned long long)request.number, (unsigned long long)request.client.high,
               (unsigned long long)request.client.low);
        struct wire_op op;
        print_clock("(last time", request.last_time);
        for (size_t cursor = 0; full && wire_op_next(&request, &cursor, &op);)
            print_op(&request, &op);
        if (request.passes_parts)
            printf(", passes parts");
        if (request.avoids_parts)
            printf(", avoids parts");
        putchar(')');
    }
}

/* ---- Consensus ---- */

static void print_flags(uint32_t flags)
{
    static const char *const names[] = {"YES",      "BEHIND",       "END",        "HANDOVER",
                                        "AMNESIAC", "GONE",         "INSTALLING", "RESTS",
                                        "FULL",     "CONTRADICTED", "LATE"};
    for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if ((flags >> i & 1) != 0)
            printf(" %s", names[i]);
    }
}

static void print_entry(uint32_t group, const Torc__Wire__Entry *entry, struct base_bytes value)
{
    static const char *const kinds[] = {"?", "value", "no-op", "barrier"};
    printf(", slot %llu: %s", (unsigned long long)entry->slot,
           kinds[entry->kind < sizeof(kinds) / sizeof(kinds[0]) ? entry->kind : 0]);
    print_generation("accepted at", entry->generation);
    print_generation("of", entry->origin);
    struct wire_entry read;
    if (group == CLUSTER_PLACEMENT_GROUP || entry->kind != CONSENSUS_VALUE ||
        wire_entry_read(value, &read) != TORC_OK)
        return;
    print_clock("stamp", read.clock);
    print_requests(read.requests, read.request_count, false);
}

static void print_entries(const struct sim *sim, const struct sim_head *head,
                          const Torc__Wire__GroupMessage *message, struct base_bytes *payload)
{
    for (size_t i = 0; i < message->n_entries; i++) {
        const Torc__Wire__Entry *entry = message->entries[i];
        size_t size = entry->value_size < payload->size ? entry->value_size : payload->size;
        begin(sim, head, message->group);
        print_entry(message->group, entry, base_bytes_of(payload->data, size));
        putchar('\n');
        *payload = base_bytes_of(payload->data + size, payload->size - size);
    }
}

static void print_group_message(const struct sim *sim, const struct sim_head *head,
                                const Torc__Wire__GroupMessage *message)
{
    begin(sim, head, message->group);
    printf(" %s", sim_protocol_message_name(sim, message->group, (uint8_t)message->type));
    print_generation("generation", message->generation);
    print_generation("other", message->other);
    if (message->type == REPLICA_HEARTBEAT) /* In a heartbeat, `first` is an incarnation. */
        printf(" round %llu", (unsigned long long)message->round);
    else if (message->first != 0 || message->last != 0)
        printf(" slots %llu..%llu", (unsigned long long)message->first,
               (unsigned long long)message->last);
    printf(" decided %llu", (unsigned long long)message->decided);
    if (message->n_entries > 0)
        printf(" entries %zu", message->n_entries);
    print_flags(message->flags);
    putchar('\n');
}

static void print_consensus(const struct sim *sim, const struct sim_head *head,
                            const Torc__Wire__Consensus *body, struct base_bytes payload)
{
    for (size_t i = 0; i < body->n_messages; i++) {
        print_group_message(sim, head, body->messages[i]);
        print_entries(sim, head, body->messages[i], &payload);
    }
}

/* ---- Requests and answers ---- */

static void print_request(const struct sim *sim, const struct sim_head *head,
                          const Torc__Wire__Request *body, struct base_bytes payload)
{
    begin(sim, head, body->group);
    print_requests(payload, body->request_count, true);
    if (body->question != 0)
        printf(" with question %llu", (unsigned long long)body->question);
    putchar('\n');
}

static const char *answer_name(enum wire_answer_status status)
{
    static const char *const names[] = {"?",         "DONE",       "CHECK_FAILED", "TOO_LATE",
                                        "MOVED",     "NOT_LEADER", "BUSY",         "REFUSED",
                                        "NO_ANSWER", "TOO_EARLY",  "WAKE"};
    return status < sizeof(names) / sizeof(names[0]) ? names[status] : "?";
}

static void print_reply(const struct sim *sim, const struct sim_head *head,
                        const Torc__Wire__Reply *body, struct base_bytes payload)
{
    begin(sim, head, body->group);
    print_clock("clock", body->clock);
    printf(" leader n%u", body->leader_node);
    struct wire_claim claim;
    if (wire_claim_read(base_bytes_of(body->claim.data, body->claim.len), &claim) == TORC_OK)
        printf(" claims generation %llu.%u with %u voters for question %llu",
               (unsigned long long)claim.generation.round, claim.generation.node, claim.voter_count,
               (unsigned long long)body->question);
    struct wire_answer answer;
    for (uint32_t i = 0; i < body->answer_count && wire_answer_read(payload, &answer) == TORC_OK;
         i++) {
        printf(", answer to %llu: %s", (unsigned long long)answer.number,
               answer_name(answer.status));
        payload =
            base_bytes_of(payload.data + answer.encoded.size, payload.size - answer.encoded.size);
    }
    putchar('\n');
}

static void print_questions(const struct sim *sim, const struct sim_head *head,
                            const Torc__Wire__Requests *body)
{
    for (size_t i = 0; i < body->n_asked_groups; i++) {
        begin(sim, head, body->asked_groups[i]);
        printf(" question %llu\n", (unsigned long long)body->question);
    }
}

static void print_confirmations(const struct sim *sim, const struct sim_head *head,
                                const Torc__Wire__Replies *body)
{
    struct base_bytes rest = base_bytes_of(body->confirmations.data, body->confirmations.len);
    for (struct wire_confirmation said; wire_confirmation_next(&rest, &said);) {
        begin(sim, head, said.group);
        printf(" question %llu: replica %llu follows generation %llu.%u\n",
               (unsigned long long)said.question, (unsigned long long)said.replica,
               (unsigned long long)said.generation.round, said.generation.node);
    }
}

static void print_parts(const struct sim *sim, const struct sim_head *head,
                        const struct wire_envelope *envelope, const ProtobufCMessage *body)
{
    struct wire_bundle bundle;
    struct base_bytes payload;
    if (wire_bundle_read(envelope, body, &bundle) != TORC_OK)
        return;
    while (bundle.next < bundle.count && wire_type_has_requests(envelope->type)) {
        const Torc__Wire__Request *request = wire_bundle_next_request(&bundle, &payload);
        print_request(sim, head, request, payload);
    }
    while (bundle.next < bundle.count) {
        const Torc__Wire__Reply *reply = wire_bundle_next_reply(&bundle, &payload);
        print_reply(sim, head, reply, payload);
    }
}

static void print_recover_reply(const struct sim *sim, const struct sim_head *head,
                                const Torc__Wire__RecoverReply *body)
{
    char place[8];
    printf("%12llu %-4s . to tool: %s %s\n", (unsigned long long)sim->now_us,
           sim_place_name(head->from, place), torc_status_text((enum torc_status)body->status),
           body->text);
}

static void print_transaction(const struct sim *sim, const struct sim_head *head,
                              const Torc__Wire__Transaction *body, struct base_bytes payload)
{
    static const char *const types[] = {
        "?",           "PREPARE", "COMMIT",    "ABORT",        "VOTE",
        "ACKNOWLEDGE", "ASK",     "PRECOMMIT", "PRECOMMITTED", "ABORTED"};
    static const char *const votes[] = {"", " YES", " AGAIN", " NO"};
    static_assert(sizeof(types) / sizeof(*types) == TXN_SAYS_ABORTED + 1, "a name for each type");
    begin(sim, head, body->to);
    printf(" %s%s from group %u, ", types[body->type], votes[body->vote], body->from);
    const Torc__Wire__Generation *of = body->generation;
    if (of != NULL && (of->round & WIRE_ROUND_BIT) != 0)
        print_round_id((struct wire_round_id){{of->round, of->incarnation}, body->counter});
    else
        printf("attempt %llu", (unsigned long long)body->counter);
    printf(" of group %u, %zu bytes%s\n", body->group, payload.size,
           body->moved != NULL ? ", a key has moved" : "");
}

static void print_items(struct base_bytes items)
{
    for (struct wire_published item; wire_published_next(&items, &item);) {
        if (item.kind == WIRE_LEADER_REPLACED)
            printf(", succeeds n%llu", (unsigned long long)base_get_le64(item.channel.data));
        else if (item.kind == WIRE_COMMITS_APPLIED)
            printf(", has applied commits with messages");
        else if (item.kind == WIRE_ROLL_CALL_ANSWERED)
            printf(", answers the roll call for %zu shards", item.text.size / WIRE_ATTENDANCE_SIZE);
        else if (item.kind >= WIRE_TICKET_ASKED)
            printf(", %s ticket %llu", item.kind == WIRE_TICKET_ASKED ? "wants" : "returns",
                   (unsigned long long)base_get_le64(item.channel.data));
        else
            printf(", %s%.*s %.*s",
                   item.kind == WIRE_MESSAGE    ? ""
                   : item.kind == WIRE_LOST_ALL ? "LOST ALL "
                                                : "LOST ",
                   (int)item.channel.size, (const char *)item.channel.data, (int)item.text.size,
                   (const char *)item.text.data);
    }
}

static void print_sequencing(const struct sim *sim, const struct sim_head *head,
                             const Torc__Wire__Relay *body, struct base_bytes payload)
{
    const Torc__Wire__Submit *submit = body->submit;
    const Torc__Wire__Sequenced *answer = body->sequenced;
    const Torc__Wire__Confirm *confirm = body->confirm;
    if (submit == NULL && answer == NULL && confirm == NULL)
        return;
    begin(sim, head, 0);
    if (submit != NULL)
        printf(" SUBMIT attempt %llu session %04x batch %llu%s",
               (unsigned long long)(uint32_t)submit->attempt, (uint16_t)submit->session,
               (unsigned long long)submit->number, submit->is_bound ? " bound" : "");
    else if (answer != NULL && answer->elsewhere)
        printf(" SEQUENCED elsewhere: n%u", answer->leader);
    else if (answer != NULL)
        printf(" SEQUENCED session %04x batch %llu stream %llu..%llu spread %llu lease %u",
               (uint16_t)answer->session, (unsigned long long)answer->number,
               (unsigned long long)answer->after, (unsigned long long)answer->position,
               (unsigned long long)answer->spread, answer->lease_ms);
    else
        printf(" %s round %llu%s%s%s%s%s",
               body->step == TORC__WIRE__RELAY__STEP__CONFIRM ? "CONFIRM" : "CONFIRMED",
               (unsigned long long)confirm->round, confirm->wants_state ? " wants the state" : "",
               confirm->has_state ? " has the state" : "", confirm->follows ? " follows" : "",
               confirm->is_free ? " free" : "", confirm->state != NULL ? " with the state" : "");
    for (size_t i = 0; answer != NULL && i < answer->n_tickets; i++)
        printf(", has ticket %llu", (unsigned long long)answer->tickets[i]);
    print_items(payload);
    printf("\n");
}

void sim_trace_message(struct sim *sim, const struct sim_head *head, struct base_bytes bytes)
{
    struct wire_envelope envelope;
    const ProtobufCMessage *body;
    if (!sim->trace || wire_envelope_read(bytes, &envelope) != TORC_OK ||
        wire_body_read(sim->arena, &envelope, &body) != TORC_OK)
        return;
    if (envelope.type == WIRE_TYPE_CONSENSUS)
        print_consensus(sim, head, (const Torc__Wire__Consensus *)body, envelope.payload);
    if (wire_type_has_requests(envelope.type) || wire_type_has_replies(envelope.type))
        print_parts(sim, head, &envelope, body);
    if (envelope.type == WIRE_TYPE_REQUESTS)
        print_questions(sim, head, (const Torc__Wire__Requests *)body);
    if (envelope.type == WIRE_TYPE_REPLIES)
        print_confirmations(sim, head, (const Torc__Wire__Replies *)body);
    if (envelope.type == WIRE_TYPE_TRANSACTION)
        print_transaction(sim, head, (const Torc__Wire__Transaction *)body, envelope.payload);
    if (envelope.type == WIRE_TYPE_RELAY)
        print_sequencing(sim, head, (const Torc__Wire__Relay *)body, envelope.payload);
    if (envelope.type == WIRE_TYPE_RECOVER_REPLY)
        print_recover_reply(sim, head, (const Torc__Wire__RecoverReply *)body);
}
