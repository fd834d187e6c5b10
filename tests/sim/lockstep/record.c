/* Turns what the nodes do into events, and counts it. */
#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/lockstep/lockstep_int.h"
#include "shard/txn/message.h"

uint64_t world_elapsed_ms(const struct world *world)
{
    return world->run->event_count == 0 ? 0 : world->now_ms - world->first_event_ms;
}

static bool is_message(const struct lockstep_event *event)
{
    return event->kind == LOCKSTEP_SENDS || event->kind == LOCKSTEP_TELLS;
}

static bool says_the_same(const struct lockstep_event *a, const struct lockstep_event *b)
{
    return a->kind == b->kind && a->is_lost == b->is_lost && strcmp(a->text, b->text) == 0;
}

/* Whether the sender has sent the same in an earlier step, with only messages since. A lost
 * message is news only the first time. */
static bool is_repetition(const struct lockstep_run *run, const struct lockstep_event *event)
{
    for (size_t i = run->event_count; i-- > 0 && (event->is_lost || is_message(&run->events[i]));) {
        const struct lockstep_event *earlier = &run->events[i];
        if (earlier->step < event->step && says_the_same(earlier, event) &&
            (earlier->from & event->from) != 0 &&
            (event->is_lost || (earlier->to & event->to) != 0))
            return true;
    }
    return false;
}

/* Joins the event to one of this step that differs only in its sender or in its receiver. */
static bool join(struct lockstep_run *run, const struct lockstep_event *event)
{
    for (size_t i = run->event_count; i-- > 0 && run->events[i].step == event->step;) {
        struct lockstep_event *other = &run->events[i];
        if (says_the_same(other, event) && (other->from == event->from || other->to == event->to)) {
            other->from |= event->from;
            other->to |= event->to;
            return true;
        }
    }
    return false;
}

void world_record(struct world *world, struct lockstep_event event)
{
    struct lockstep_run *run = world->run;
    if (!world->records)
        return;
    if (run->event_count == 0)
        world->first_event_ms = world->now_ms;
    event.step = run->step_count + 1;
    event.ms = world_elapsed_ms(world);
    event.name = event.name != NULL ? event.name : "";
    event.variant = event.variant != NULL ? event.variant : "";
    if (is_repetition(run, &event) || join(run, &event))
        return;
    run->events = base_array_reserve(base_allocator_system(), run->events, &run->event_capacity,
                                     run->event_count + 1, sizeof(*run->events));
    run->events[run->event_count++] = event;
}

bool world_end_step(struct world *world)
{
    struct lockstep_run *run = world->run;
    if (run->event_count == 0 || run->events[run->event_count - 1].step == run->step_count)
        return false;
    run->step_count++;
    return true;
}

/* ---- Messages ---- */

/* Counts a message of the operation. Returns false if the plan loses it. */
static bool count_message(struct world *world, const char *name)
{
    struct lockstep_run *run = world->run;
    run->costs.messages += world->counts;
    if (!world->counts || world->plan.fault != LOCKSTEP_LOSS ||
        run->costs.messages != world->plan.at)
        return true;
    run->lost = name;
    return false;
}

static void record_message(struct world *world, const struct world_message *message,
                           struct lockstep_event event)
{
    if (message->to != LOCKSTEP_CLIENT && world->hosts[message->to].node == NULL)
        return;
    event.from = 1u << message->from;
    event.to = 1u << message->to;
    event.is_lost = world_separates(world, message->from, message->to);
    world_record(world, event);
}

static bool is_barrier(const struct world_entry *entry)
{
    return entry->name != NULL && strcmp(entry->name, "barrier") == 0;
}

/* Whether a heartbeat tells a follower of a decided entry other than the barrier. */
static bool is_news(const struct world *world, const struct world_message *message,
                    uint64_t decided)
{
    const struct world_host *sender = &world->hosts[message->from];
    struct consensus_info receiver;
    if (!sender->leads || !world_replica(world, message->to, &receiver) ||
        decided <= receiver.decided)
        return false;
    return decided > receiver.decided + 1 || !is_barrier(&sender->log[decided]);
}

/* Returns the name of a message that counts, or NULL. */
static const char *note_consensus(struct world *world, const struct world_message *message,
                                  const Torc__Wire__Consensus *body, struct base_bytes payload)
{
    const char *name = NULL;
    for (size_t i = 0; i < body->n_messages; i++) {
        struct lockstep_event event = {.kind = LOCKSTEP_SENDS};
        bool counts = world_describe_consensus(world, body->messages[i], &payload, &event);
        if (!world->plan.hides_consensus &&
            (counts || is_news(world, message, body->messages[i]->decided)))
            record_message(world, message, event);
        name = counts ? event.name : name;
    }
    return name;
}

/* A node without a replica of the other shard sends to all of that shard's nodes. Only the copy for
 * the leader counts, as in a cluster whose shards share their nodes. */
static const char *note_transaction(struct world *world, const struct world_message *message,
                                    const Torc__Wire__Transaction *body, struct base_bytes payload)
{
    struct lockstep_event event = {.kind = LOCKSTEP_TELLS};
    struct txn_attempt attempt;
    world_describe_transaction(body, payload, &event, &attempt);
    if (world->first_attempt.counter == 0 &&
        base_generation_equal(attempt.generation, world->first_generation))
        world->first_attempt = attempt;
    if (body->type == TXN_SAYS_PREPARE && txn_attempt_compare(&attempt, &world->first_attempt) != 0)
        event.variant = "again";
    record_message(world, message, event);
    if (!world->hosts[message->to].leads)
        return NULL;
    world->run->costs.between_shards++;
    return event.name;
}

static const char *note_request(struct world *world, const struct world_message *message,
                                struct base_bytes payload)
{
    struct lockstep_event event = {.kind = LOCKSTEP_SENDS, .name = "REQUEST", .text = "REQUEST "};
    struct consensus_info leader;
    bool is_first = lockstep_find(world->run, LOCKSTEP_SENDS, event.name) == NULL;
    if (is_first && world_replica(world, message->to, &leader)) {
        world->first_generation = leader.generation;
        world->run->request_ms = world_elapsed_ms(world);
    }
    event.variant = is_first ? "" : "again";
    world_describe_request(payload, event.text);
    record_message(world, message, event);
    return event.name;
}

static const char *note_reply(struct world *world, const struct world_message *message,
                              struct base_bytes payload)
{
    struct lockstep_event event = {.kind = LOCKSTEP_SENDS, .name = "REPLY", .text = "REPLY"};
    struct wire_answer answer;
    struct wire_result result;
    if (wire_answer_read(payload, &answer) != TORC_OK || answer.status != WIRE_DONE) {
        event.variant = "not done";
        lockstep_append(event.text, " not done");
    } else {
        event.variant = world->hosts[message->from].applied_ms < world->now_ms ? "recorded" : "";
        for (size_t cursor = 0, i = 0; wire_result_next(&answer, &cursor, &result); i++)
            lockstep_append(event.text, "%s %lld", i == 0 ? "" : ",", (long long)result.number);
    }
    record_message(world, message, event);
    return event.name;
}

bool world_note_message(struct world *world, const struct world_message *message)
{
    struct wire_envelope envelope;
    const ProtobufCMessage *body;
    const char *name = NULL;
    if (!world->records || !world_is_shown(world, message->from) ||
        !world_is_shown(world, message->to))
        return true;
    enum torc_status status =
        wire_envelope_read(base_bytes_of(message->bytes, message->size), &envelope);
    TORC_ASSERT(status == TORC_OK);
    status = wire_body_read(world->arena, &envelope, &body);
    TORC_ASSERT(status == TORC_OK);
    if (envelope.type == WIRE_TYPE_CONSENSUS)
        name =
            note_consensus(world, message, (const Torc__Wire__Consensus *)body, envelope.payload);
    else if (envelope.type == WIRE_TYPE_TRANSACTION)
        name = note_transaction(world, message, (const Torc__Wire__Transaction *)body,
                                envelope.payload);
    else if (envelope.type == WIRE_TYPE_REQUEST)
        name = note_request(world, message, envelope.payload);
    else if (envelope.type == WIRE_TYPE_REPLY)
        name = note_reply(world, message, envelope.payload);
    else if (world->client_waits && !base_generation_is_none(world->first_generation) &&
             (message->from == LOCKSTEP_CLIENT || message->to == LOCKSTEP_CLIENT) &&
             (envelope.type == WIRE_TYPE_HELLO || envelope.type == WIRE_TYPE_WELCOME))
        name = wire_type_name(envelope.type); /* The client looks for the leader. */
    return name == NULL || count_message(world, name);
}

/* ---- Disks and states ---- */

static void note_record(struct world *world, uint32_t node, const struct store_record *record)
{
    struct lockstep_event event = {.kind = LOCKSTEP_SYNCS, .from = 1u << node};
    if (record->kind == STORE_RECORD_PROMISE) {
        event.name = "promise";
        event.variant = record->generation.node == node ? "own" : "";
        lockstep_append(event.text, "on disk: ");
        world_describe_promise(world, record->generation, event.text);
    } else if (record->kind == STORE_RECORD_ENTRY || record->kind == STORE_RECORD_LEARNED) {
        TORC_ASSERT(record->slot < WORLD_SLOTS_MAX);
        struct world_entry *entry = &world->hosts[node].log[record->slot];
        world_describe_entry((enum consensus_entry_kind)record->tag, record->payload, entry);
        entry->origin = record->origin;
        event.name = "entry";
        event.variant = world->hosts[node].leads ? "own" : "";
        lockstep_append(event.text, "on disk: %s %llu = %s", world_slot_word(world),
                        (unsigned long long)record->slot, entry->text);
    }
    if (event.name != NULL && !world->plan.hides_consensus)
        world_record(world, event);
}

void world_note_sync(struct world *world, uint32_t node, const struct shard_log_batch *log)
{
    if (!world_is_shown(world, node))
        return;
    world->run->costs.syncs += world->counts;
    for (size_t i = 0; i < log->record_count; i++)
        note_record(world, node, &log->records[i]);
}

static void note_applied(struct world *world, uint32_t node, const struct consensus_info *info,
                         uint64_t slot)
{
    const struct world_host *host = &world->hosts[node];
    const struct world_entry *entry = &host->log[slot];
    struct lockstep_event event = {.kind = host->leads ? LOCKSTEP_APPLIES : LOCKSTEP_FOLLOWS,
                                   .from = 1u << node,
                                   .name = entry->name,
                                   .variant = entry->variant};
    if (entry->writes && entry->origin.round < info->generation.round)
        event.variant = "earlier";
    if (entry->writes && base_generation_equal(entry->origin, world->first_generation))
        world->run->first_try_counts = true;
    if (entry->committed.counter != 0 &&
        txn_attempt_compare(&entry->committed, &world->first_attempt) == 0)
        world->run->first_try_counts = true;
    uint64_t *shown = &world->shown_slots[world_shard_of(node)];
    bool is_new =
        host->leads && slot > *shown; /* A new leader applies some slots of the old one. */
    *shown = is_new ? slot : *shown;
    if (is_barrier(entry) && (!host->leads || world->plan.hides_consensus))
        return;
    if (!world->plan.hides_consensus)
        lockstep_append(event.text, "applies %s %llu = %s", world_slot_word(world),
                        (unsigned long long)slot, entry->text);
    else if (is_new)
        lockstep_append(event.text, "on disk in shard %c: %s", 'A' + world_shard_of(node),
                        entry->text);
    else
        return;
    world_record(world, event);
}

void world_note_turn(struct world *world, uint32_t node)
{
    struct world_host *host = &world->hosts[node];
    struct consensus_info info;
    if (!world_is_shown(world, node) || !world_replica(world, node, &info))
        return;
    if (info.role == CONSENSUS_LEADER && !host->leads) {
        struct lockstep_event event = {.kind = LOCKSTEP_LEADS, .from = 1u << node};
        lockstep_append(event.text, "leads shard %c", 'A' + world_shard_of(node));
        world_record(world, event);
    }
    host->leads = info.role == CONSENSUS_LEADER;
    if (host->applied == info.applied)
        return;
    host->applied_ms = world->now_ms;
    while (host->applied < info.applied)
        note_applied(world, node, &info, ++host->applied);
    int64_t value = world_value(world, node);
    if (value != host->value)
        world->run->changed_ms = world_elapsed_ms(world);
    host->value = value;
}
