#include "paxos/shared/replica_int.h"

#include <string.h>

/* While the log hangs, each repeat of the leader adds replies that wait. Further ones are dropped, as the network may
 * drop them, and the sender asks again. */
enum { PENDING_MAX = 4096 };

#define RESERVE(replica, array, capacity, count)                                                   \
    ((array) = base_array_reserve((replica)->allocator, (array), &(capacity), (count),             \
                                  sizeof(*(array))))

struct consensus_message *replica_send(struct replica *replica, uint32_t member, uint8_t type)
{
    TORC_ASSERT(member < replica->peer_count && member != replica->self);
    struct replica_output *out = &replica->output;
    TORC_ASSERT(!out->borrowed);
    uint32_t count = out->message_count + 1;
    RESERVE(replica, out->messages, out->message_capacity, count);
    RESERVE(replica, out->first_entry, out->first_entry_capacity, count);
    struct consensus_message *message = &out->messages[out->message_count];
    out->first_entry[out->message_count] = 0;
    out->message_count = count;
    *message = (struct consensus_message){
        .type = (uint8_t)type,
        .from = replica->config.replica,
        .to = replica->peers[member].replica,
        .incarnation = replica->config.incarnation,
        .node = replica->peers[member].node,
    };
    return message;
}

uint32_t replica_send_entry(struct replica *replica, const struct consensus_entry *entry)
{
    struct replica_output *out = &replica->output;
    TORC_ASSERT(!out->borrowed);
    RESERVE(replica, out->entries, out->entry_capacity, out->entry_count + 1);
    out->entries[out->entry_count] = *entry;
    if (entry->value != NULL)
        base_buffer_ref(entry->value);
    return out->entry_count++;
}

void replica_send_carries(struct replica *replica, uint32_t first)
{
    struct replica_output *out = &replica->output;
    TORC_ASSERT(out->message_count > 0 && first <= out->entry_count);
    out->first_entry[out->message_count - 1] = first;
    out->messages[out->message_count - 1].entry_count = out->entry_count - first;
}

uint32_t replica_send_range(struct replica *replica, uint64_t first, uint64_t last,
                            uint64_t *ret_last)
{
    uint32_t place = replica->output.entry_count;
    size_t bytes = 0;
    for (uint64_t s = first; s <= last; s++) {
        const struct replica_slot *slot = replica_window_get(&replica->window, s);
        if (slot != NULL) {
            bytes += replica_entry_cost(&slot->entry);
            if (bytes > replica->config.message_bytes_max && replica->output.entry_count > place) {
                last = s - 1;
                break;
            }
            replica_send_entry(replica, &slot->entry);
        }
    }
    *ret_last = last;
    return place;
}

uint32_t replica_send_loaded(struct replica *replica, const struct consensus_entry *entries,
                             uint32_t count, uint64_t first)
{
    size_t bytes = 0;
    uint32_t queued = 0;
    for (; queued < count && entries[queued].slot == first + queued; queued++) {
        bytes += replica_entry_cost(&entries[queued]);
        if (queued > 0 && bytes > replica->config.message_bytes_max)
            break;
        replica_send_entry(replica, &entries[queued]);
    }
    replica->counters.loaded += queued;
    return queued;
}

static void send_reply(struct replica *replica, const struct consensus_message *reply)
{
    /* If the table had no room to keep the asker, it asks again. */
    uint32_t member = replica_member_of(replica, reply->to);
    if (member < REPLICA_PEERS_MAX)
        replica->protocol->send_reply(replica, member, reply);
}

void replica_send_after(struct replica *replica, uint64_t seq,
                        const struct consensus_message *message)
{
    if (seq <= replica->seq_persisted) {
        send_reply(replica, message);
        return;
    }
    TORC_ASSERT(seq <= replica_seq_next(replica));
    if (replica->pending_count > 0) {
        struct replica_pending *newest = &replica->pending[replica->pending_count - 1];
        if (newest->seq == seq && replica->protocol->merge_replies(&newest->message, message))
            return;
    }
    if (replica->pending_count == PENDING_MAX)
        return;
    RESERVE(replica, replica->pending, replica->pending_capacity, replica->pending_count + 1);
    replica->pending[replica->pending_count++] =
        (struct replica_pending){.seq = seq, .message = *message};
}

void replica_pending_release(struct replica *replica)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < replica->pending_count; i++) {
        if (replica->pending[i].seq > replica->seq_persisted)
            replica->pending[kept++] = replica->pending[i];
        else
            send_reply(replica, &replica->pending[i].message);
    }
    replica->pending_count = kept;
}

uint64_t replica_seq_next(const struct replica *replica)
{
    return replica->seq_last + 1;
}

void replica_record(struct replica *replica, enum consensus_record_kind kind,
                    const struct consensus_entry *entry)
{
    struct replica_output *out = &replica->output;
    TORC_ASSERT(!out->borrowed);
    RESERVE(replica, out->records, out->record_capacity, out->record_count + 1);
    out->records[out->record_count++] = (struct consensus_record){.kind = kind, .entry = *entry};
    if (entry->value != NULL)
        base_buffer_ref(entry->value);
}

void replica_apply_out(struct replica *replica, const struct consensus_apply *apply)
{
    struct replica_output *out = &replica->output;
    RESERVE(replica, out->applies, out->apply_capacity, out->apply_count + 1);
    out->applies[out->apply_count++] = *apply;
    if (apply->entry.value != NULL)
        base_buffer_ref(apply->entry.value);
}

void replica_read_out(struct replica *replica, const struct consensus_read *read)
{
    struct replica_output *out = &replica->output;
    RESERVE(replica, out->reads, out->read_capacity, out->read_count + 1);
    out->reads[out->read_count++] = *read;
}

void replica_output_clear(struct replica *replica)
{
    struct replica_output *out = &replica->output;
    for (uint32_t i = 0; i < out->record_count; i++)
        base_buffer_unref(out->records[i].entry.value);
    for (uint32_t i = 0; i < out->entry_count; i++)
        base_buffer_unref(out->entries[i].value);
    for (uint32_t i = 0; i < out->apply_count; i++)
        base_buffer_unref(out->applies[i].entry.value);
    out->record_count = out->message_count = out->entry_count = 0;
    out->apply_count = out->read_count = 0;
    out->borrowed = false;
}

void replica_output_free(struct replica *replica)
{
    replica_output_clear(replica);
    struct replica_output *out = &replica->output;
    const struct base_allocator *allocator = replica->allocator;
    base_array_free(allocator, out->records, &out->record_capacity, sizeof(*out->records));
    base_array_free(allocator, out->messages, &out->message_capacity, sizeof(*out->messages));
    base_array_free(allocator, out->first_entry, &out->first_entry_capacity,
                    sizeof(*out->first_entry));
    base_array_free(allocator, out->entries, &out->entry_capacity, sizeof(*out->entries));
    base_array_free(allocator, out->applies, &out->apply_capacity, sizeof(*out->applies));
    base_array_free(allocator, out->reads, &out->read_capacity, sizeof(*out->reads));
}

static uint64_t wake_at(const struct replica *replica)
{
    if (replica->is_muted)
        return replica_next_heartbeat(replica);
    uint64_t at = replica->protocol->wake_at(replica);
    if (replica->role == CONSENSUS_LEADER) {
        at = base_earlier(at, replica->heartbeat_at_ms);
        if (replica->confirmed < replica->round)
            at = base_earlier(at, replica->widen_at_ms);
        if (replica->transfer_to != 0)
            at = base_earlier(at, replica->transfer_until_ms);
    } else if (replica_may_stand(replica)) {
        if (!replica_stores_generation(replica))
            at = base_earlier(at, replica->election_at_ms);
        if (replica->role == CONSENSUS_CANDIDATE)
            at = base_earlier(at, replica->resend_at_ms);
    }
    return at;
}

/* A voter stores its mark only with later records. But the leader waits for the mark of a new replica, and an idle
 * group has no later records. */
static bool mark_is_awaited(const struct replica *replica)
{
    return replica->marked < replica->decided && replica_is_new(replica) &&
           replica->mark_count == 0 && !replica->installing && !replica->amnesiac;
}

/* Makes the queued records the next batch. The batch's mark covers only slots whose records are in
 * this batch or an earlier one, because a record is queued in the same step that stores the entry.
 * Recovery reads a batch whole or not at all, and only with all batches before it. So a recovered
 * mark never covers a slot whose record is missing. */
static void seal_batch(struct replica *replica, struct consensus_ready *ready)
{
    struct replica_output *out = &replica->output;
    ready->mark = replica->decided;
    ready->records = out->records;
    ready->record_count = out->record_count;
    if (out->record_count == 0 && !mark_is_awaited(replica))
        return;
    ready->persist_seq = ++replica->seq_last;
    RESERVE(replica, replica->marks, replica->mark_capacity, replica->mark_count + 1);
    replica->marks[replica->mark_count++] = (struct replica_mark){
        .seq = replica->seq_last, .decided = replica->decided, .sealed_ms = replica->now_ms};
}

void replica_ready(struct consensus *machine, struct consensus_ready *ret_ready)
{
    struct replica *replica = (struct replica *)machine;
    struct replica_output *out = &replica->output;
    if (out->borrowed)
        replica_output_clear(replica);
    if (replica->role == CONSENSUS_LEADER && !replica->is_muted)
        replica_reads_start_round(replica);
    if (!replica->is_muted)
        replica->protocol->flush(replica);
    replica_apply_ready(replica);
    replica_reads_answer(replica);
    struct consensus_ready ready = {.wake_at_ms = wake_at(replica)};
    seal_batch(replica, &ready);
    for (uint32_t i = 0; i < out->message_count; i++) {
        if (out->messages[i].entry_count > 0)
            out->messages[i].entries = &out->entries[out->first_entry[i]];
        replica_summarize(replica, &out->messages[i]);
        if (out->messages[i].decided > replica->announced)
            replica->announced = out->messages[i].decided;
    }
    ready.messages = out->messages;
    ready.message_count = out->message_count;
    ready.apply = out->applies;
    ready.apply_count = out->apply_count;
    ready.reads = out->reads;
    ready.read_count = out->read_count;
    if (replica->load.peer != 0 && !replica->load.asked) {
        ready.load_first = replica->load.first;
        ready.load_last = replica->load.last;
        replica->load.asked = true;
    }
    out->borrowed = true;
    *ret_ready = ready;
}
