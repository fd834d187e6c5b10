/*
 * The note in which a node keeps its promises to runs of `torc-admin recover`, and its encoding.
 */
#include <string.h>

#include "lib/base/search.h"
#include "shard/node/core/core.h"

void node_note_fini(struct node_note *note, const struct base_allocator *allocator)
{
    base_array_free(allocator, note->survivors, &note->survivors_capacity,
                    sizeof(*note->survivors));
    base_array_free(allocator, note->stopped, &note->stopped_capacity, sizeof(*note->stopped));
    *note = (struct node_note){0};
}

bool node_note_has_survivor(const struct node_note *note, const struct wire_id *storage)
{
    for (size_t i = 0; i < note->survivor_count; i++) {
        if (memcmp(&note->survivors[i], storage, sizeof(*storage)) == 0)
            return true;
    }
    return false;
}

void node_note_add_survivor(struct node_note *note, const struct base_allocator *allocator,
                            const uint8_t storage[WIRE_ID_SIZE])
{
    note->survivors = base_array_reserve(allocator, note->survivors, &note->survivors_capacity,
                                         note->survivor_count + 1, sizeof(*note->survivors));
    memcpy(note->survivors[note->survivor_count++].bytes, storage, WIRE_ID_SIZE);
}

static size_t position(const struct node_note *note, uint32_t group)
{
    return BASE_LOWER_BOUND(i, note->stopped_count, note->stopped[i].group < group);
}

const struct node_stopped *node_note_find(const struct node_note *note, uint32_t group)
{
    size_t at = position(note, group);
    return at < note->stopped_count && note->stopped[at].group == group ? &note->stopped[at] : NULL;
}

void node_note_put(struct node_note *note, const struct base_allocator *allocator,
                   const struct node_stopped *stopped)
{
    size_t at = position(note, stopped->group);
    if (node_note_find(note, stopped->group) == NULL) {
        note->stopped = base_array_reserve(allocator, note->stopped, &note->stopped_capacity,
                                           note->stopped_count + 1, sizeof(*note->stopped));
        memmove(&note->stopped[at + 1], &note->stopped[at],
                (note->stopped_count++ - at) * sizeof(*note->stopped));
    }
    note->stopped[at] = *stopped;
}

/* ---- The encoding ---- */

static bool is_number(uint32_t number)
{
    return number > 0 && number <= CLUSTER_RECOVERIES_MAX;
}

static bool is_note(const Torc__Wire__RecoveryNote *message)
{
    bool fits = (is_number(message->number) || (message->number == 0 && message->lost_in != 0)) &&
                message->n_survivors <= CLUSTER_MAP_NODES_MAX;
    for (size_t i = 0; i < message->n_survivors; i++)
        fits = fits && message->survivors[i].len == WIRE_ID_SIZE;
    for (size_t i = 0; i < message->n_stopped; i++)
        fits = fits && is_number(message->stopped[i]->number) &&
               (i == 0 || message->stopped[i - 1]->group < message->stopped[i]->group);
    return fits;
}

static void read_note(const Torc__Wire__RecoveryNote *message,
                      const struct base_allocator *allocator, struct node_note *note)
{
    note->number = message->number;
    note->run = message->run;
    note->lost_in = message->lost_in;
    for (size_t i = 0; i < message->n_survivors; i++)
        node_note_add_survivor(note, allocator, message->survivors[i].data);
    for (size_t i = 0; i < message->n_stopped; i++) {
        const Torc__Wire__StoppedReplica *from = message->stopped[i];
        node_note_put(note, allocator,
                      &(struct node_stopped){.group = from->group,
                                             .number = from->number,
                                             .replica = from->replica,
                                             .has_time = from->has_time,
                                             .time_ms = from->time_ms,
                                             .kept = from->kept});
    }
}

enum torc_status node_note_decode(struct base_bytes bytes, const struct base_allocator *allocator,
                                  struct node_note *ret_note)
{
    Torc__Wire__RecoveryNote *message =
        torc__wire__recovery_note__unpack(NULL, bytes.size, bytes.data);
    if (message == NULL)
        return TORC_DAMAGED;
    bool is_good = is_note(message);
    if (is_good)
        read_note(message, allocator, ret_note);
    torc__wire__recovery_note__free_unpacked(message, NULL);
    return is_good ? TORC_OK : TORC_DAMAGED;
}

static void append(struct base_builder *bytes, const Torc__Wire__RecoveryNote *message)
{
    size_t size = torc__wire__recovery_note__get_packed_size(message);
    torc__wire__recovery_note__pack(message, base_builder_grow(bytes, size));
}

/* Packed messages, one behind the other, decode as one with the items of all. So no list needs an array. */
void node_note_encode(const struct node_note *note, struct base_builder *bytes)
{
    Torc__Wire__RecoveryNote head = TORC__WIRE__RECOVERY_NOTE__INIT;
    head.number = note->number;
    head.run = note->run;
    head.lost_in = note->lost_in;
    append(bytes, &head);
    for (size_t i = 0; i < note->survivor_count; i++) {
        Torc__Wire__RecoveryNote item = TORC__WIRE__RECOVERY_NOTE__INIT;
        item.survivors = &(ProtobufCBinaryData){WIRE_ID_SIZE, note->survivors[i].bytes};
        item.n_survivors = 1;
        append(bytes, &item);
    }
    for (size_t i = 0; i < note->stopped_count; i++) {
        const struct node_stopped *from = &note->stopped[i];
        Torc__Wire__StoppedReplica stopped = TORC__WIRE__STOPPED_REPLICA__INIT, *list = &stopped;
        stopped.group = from->group;
        stopped.number = from->number;
        stopped.replica = from->replica;
        stopped.has_time = from->has_time;
        stopped.time_ms = from->time_ms;
        stopped.kept = from->kept;
        Torc__Wire__RecoveryNote item = TORC__WIRE__RECOVERY_NOTE__INIT;
        item.stopped = &list;
        item.n_stopped = 1;
        append(bytes, &item);
    }
}
