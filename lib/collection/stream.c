#include "lib/collection/stream.h"

#include "lib/base/slice.h"
#include "lib/collection/stream_int.h"

/* Marks the number that a released entry has in the place of its time. */
#define RELEASED (UINT64_C(1) << 63)

/* ---- Entries ---- */

struct collection_stream collection_stream_get(struct collection *stream)
{
    struct record record;
    if (!record_find(stream, base_bytes_text("a"), 6, &record))
        return (struct collection_stream){.next_number = 1};
    const uint64_t *n = record.numbers;
    return (struct collection_stream){{n[0], n[1]}, {n[2], n[3]}, n[4], n[5]};
}

void collection_stream_put(struct collection *stream, struct collection_stream state)
{
    const struct record record = {.key = base_bytes_text("a"),
                                  .numbers = {state.last.ms, state.last.sequence, state.deleted.ms,
                                              state.deleted.sequence, state.added,
                                              state.next_number}};
    record_put(stream, &record, 6);
}

bool collection_entry_at(struct collection *stream, uint64_t rank,
                         struct collection_entry *ret_entry)
{
    struct collection_item item;
    if (!collection_tree_get(collection_first_tree(stream), rank, &item) ||
        !is_sound(stream, item.key.size == ID_SIZE))
        return false;
    *ret_entry = (struct collection_entry){id_read(item.key.data), item.value};
    return true;
}

bool collection_entry_find(struct collection *stream, struct collection_id id,
                           struct collection_entry *ret_entry)
{
    uint8_t key[ID_SIZE];
    ret_entry->id = id;
    return collection_tree_find(collection_first_tree(stream), id_write(key, id), NULL /* rank */,
                                &ret_entry->fields);
}

void collection_entry_put(struct collection *stream, struct collection_entry entry)
{
    uint8_t key[ID_SIZE];
    (void)collection_tree_put(collection_first_tree(stream),
                              (struct collection_item){id_write(key, entry.id), entry.fields});
}

bool collection_entry_remove(struct collection *stream, struct collection_id id)
{
    uint8_t key[ID_SIZE];
    return collection_tree_delete(collection_first_tree(stream), id_write(key, id));
}

/* The open ends need no page. A key with one more byte comes right after the key. */
struct collection_span collection_entries(struct collection *stream, struct collection_id low,
                                          struct collection_id high)
{
    struct collection_tree tree = collection_first_tree(stream);
    uint8_t key[ID_SIZE + 1] = {0};
    uint64_t first = collection_id_compare(low, COLLECTION_ID_MIN) == 0
                         ? 0
                         : collection_tree_rank(tree, id_write(key, low));
    (void)id_write(key, high);
    return span_of(stream, first,
                   collection_id_compare(high, COLLECTION_ID_MAX) == 0
                       ? collection_tree_count(tree)
                       : collection_tree_rank(tree, base_bytes_of(key, sizeof(key))));
}

/* ---- Groups and consumers ---- */

static uint64_t number_take(struct collection *stream)
{
    struct collection_stream state = collection_stream_get(stream);
    state.next_number++;
    collection_stream_put(stream, state);
    return state.next_number - 1;
}

static struct collection_group group_of(const struct record *record, struct base_bytes name)
{
    const uint64_t *n = record->numbers;
    return (struct collection_group){name, n[0], {n[1], n[2]}, (int64_t)n[3]};
}

bool collection_group_find(struct collection *stream, struct base_bytes name,
                           struct collection_group *ret_group)
{
    struct record record;
    if (!record_find(stream, key_make(stream, 'g', 0, name), 4, &record))
        return false;
    *ret_group = group_of(&record, name);
    return true;
}

bool collection_group_at(struct collection *stream, uint64_t rank,
                         struct collection_group *ret_group)
{
    struct record record;
    if (!record_at(stream, rank, 4, &record))
        return false;
    *ret_group = group_of(&record, base_slice_from(record.key, 1));
    return true;
}

void collection_group_put(struct collection *stream, struct collection_group *group)
{
    if (group->number == 0)
        group->number = number_take(stream);
    const struct record record = {.key = key_make(stream, 'g', 0, group->name),
                                  .numbers = {group->number, group->last.ms, group->last.sequence,
                                              (uint64_t)group->entries_read}};
    record_put(stream, &record, 4);
}

/* The items of the consumers' pending entries come after those of the consumers, which so keep their
 * ranks in the loop. */
void collection_group_remove(struct collection *stream, const struct collection_group *group)
{
    struct collection_span consumers = collection_consumers(stream, group->number);
    struct collection_consumer consumer;
    if (!collection_tree_want(collection_second_tree(stream), consumers.first, consumers.count))
        return;
    for (uint64_t i = 0; i < consumers.count; i++) {
        if (collection_consumer_at(stream, consumers.first + i, &consumer))
            span_remove(stream, owner_span(stream, 'q', consumer.number));
    }
    for (const char *letter = stream->head.is_extended ? "utrp" : "p"; *letter != '\0'; letter++)
        span_remove(stream, owner_span(stream, *letter, group->number));
    span_remove(stream, consumers);
    (void)collection_tree_delete(collection_second_tree(stream),
                                 key_make(stream, 'g', 0, group->name));
}

struct collection_span collection_groups(struct collection *stream)
{
    uint64_t first = owner_rank(stream, 'g', 0);
    return span_of(stream, first, owner_rank(stream, 'p', 0));
}

static struct collection_consumer consumer_of(const struct record *record, uint64_t group,
                                              struct base_bytes name)
{
    const uint64_t *n = record->numbers;
    uint64_t active_ms = record->rest.size >= NUMBER_SIZE ? base_get_be64(record->rest.data) : n[1];
    return (struct collection_consumer){name, group, n[0], n[1], (int64_t)active_ms};
}

bool collection_consumer_find(struct collection *stream, uint64_t group, struct base_bytes name,
                              struct collection_consumer *ret_consumer)
{
    struct record record;
    if (!record_find(stream, key_make(stream, 'c', group, name), 2, &record))
        return false;
    *ret_consumer = consumer_of(&record, group, name);
    return true;
}

bool collection_consumer_at(struct collection *stream, uint64_t rank,
                            struct collection_consumer *ret_consumer)
{
    struct record record;
    if (!record_at(stream, rank, 2, &record) || !is_sound(stream, record.key.size >= OWNED_SIZE))
        return false;
    *ret_consumer = consumer_of(&record, base_get_be64(record.key.data + 1),
                                base_slice_from(record.key, OWNED_SIZE));
    return true;
}

void collection_consumer_put(struct collection *stream, struct collection_consumer *consumer)
{
    if (consumer->number == 0)
        consumer->number = number_take(stream);
    const struct record record = {
        .key = key_make(stream, 'c', consumer->group, consumer->name),
        .numbers = {consumer->number, consumer->seen_ms, (uint64_t)consumer->active_ms}};
    record_put(stream, &record, record.numbers[2] == record.numbers[1] ? 2 : 3);
}

uint64_t collection_consumer_remove(struct collection *stream,
                                    const struct collection_consumer *consumer)
{
    struct collection_tree tree = collection_second_tree(stream);
    struct collection_span own = owner_span(stream, 'q', consumer->number);
    struct collection_pending pending;
    if (!collection_tree_want(tree, own.first, own.count))
        return 0;
    for (uint64_t i = 0; i < own.count && stream->head.is_extended; i++) {
        if (collection_pending_at(stream, consumer->group, own.first + i, &pending))
            collection_queue_leave(stream, consumer->group, &pending);
    }
    uint64_t count = collection_tree_count(tree);
    /* Each deletion comes before the span, and lowers its ranks. */
    for (uint64_t i = 0; i < own.count; i++) {
        uint64_t rank = own.first + i - (count - collection_tree_count(tree));
        if (collection_pending_at(stream, consumer->group, rank, &pending))
            (void)collection_tree_delete(tree, id_key(stream, 'p', consumer->group, pending.id));
    }
    span_remove(stream, owner_span(stream, 'q', consumer->number));
    (void)collection_tree_delete(tree, key_make(stream, 'c', consumer->group, consumer->name));
    return own.count;
}

struct collection_span collection_consumers(struct collection *stream, uint64_t group)
{
    return owner_span(stream, 'c', group);
}

/* ---- Pending entries ---- */

bool collection_pending_find(struct collection *stream, uint64_t group, struct collection_id id,
                             struct collection_pending *ret_pending)
{
    struct record record;
    if (!record_find(stream, id_key(stream, 'p', group, id), 2, &record))
        return false;
    *ret_pending =
        (struct collection_pending){id, record.numbers[0], record.numbers[1], record.rest, 0};
    if (record.numbers[0] > RELEASED && record.rest.size == 0 && stream->head.is_extended) {
        ret_pending->release = record.numbers[0] - RELEASED;
        ret_pending->delivered_ms = 0;
    }
    return true;
}

bool collection_pending_at(struct collection *stream, uint64_t group, uint64_t rank,
                           struct collection_pending *ret_pending)
{
    struct record record;
    return record_at(stream, rank, 0, &record) &&
           is_sound(stream, record.key.size == OWNED_SIZE + ID_SIZE) &&
           collection_pending_find(stream, group, id_read(record.key.data + OWNED_SIZE),
                                   ret_pending);
}

static struct base_bytes queue_key(struct collection *stream, uint64_t group,
                                   const struct collection_pending *pending)
{
    uint8_t bytes[NUMBER_SIZE + ID_SIZE];
    base_put_be64(bytes, pending->release != 0 ? pending->release : pending->delivered_ms);
    (void)id_write(bytes + NUMBER_SIZE, pending->id);
    return key_make(stream, pending->release != 0 ? 'r' : 't', group,
                    base_bytes_of(bytes, sizeof(bytes)));
}

static void queue_join(struct collection *stream, uint64_t group,
                       const struct collection_pending *pending)
{
    record_put(stream, &(struct record){.key = queue_key(stream, group, pending)}, 0);
}

/* Takes a pending entry from its consumer and out of its queue. False: it is not pending. */
static bool pending_detach(struct collection *stream, uint64_t group, struct collection_id id)
{
    struct collection_pending pending;
    struct collection_consumer consumer;
    if (!collection_pending_find(stream, group, id, &pending))
        return false;
    if (pending.release == 0 &&
        collection_consumer_find(stream, group, pending.consumer, &consumer))
        (void)collection_tree_delete(collection_second_tree(stream),
                                     id_key(stream, 'q', consumer.number, id));
    if (stream->head.is_extended)
        collection_queue_leave(stream, group, &pending);
    return true;
}

void collection_pending_put(struct collection *stream, const struct collection_consumer *consumer,
                            struct collection_pending pending)
{
    struct collection_queues queues;
    (void)pending_detach(stream, consumer->group, pending.id);
    const struct record record = {id_key(stream, 'p', consumer->group, pending.id), consumer->name,
                                  .numbers = {pending.delivered_ms, pending.deliveries}};
    record_put(stream, &record, 2);
    record_put(stream, &(struct record){.key = id_key(stream, 'q', consumer->number, pending.id)},
               0);
    pending.release = 0;
    if (collection_queues_find(stream, consumer->group, &queues) &&
        collection_id_compare(pending.id, queues.indexed) <= 0)
        queue_join(stream, consumer->group, &pending);
}

void collection_pending_release(struct collection *stream, uint64_t group,
                                struct collection_pending pending)
{
    stream->head.is_extended = true;
    (void)pending_detach(stream, group, pending.id);
    const struct record record = {.key = id_key(stream, 'p', group, pending.id),
                                  .numbers = {RELEASED | pending.release, pending.deliveries}};
    record_put(stream, &record, 2);
    queue_join(stream, group, &pending);
}

bool collection_pending_remove(struct collection *stream, uint64_t group, struct collection_id id)
{
    return pending_detach(stream, group, id) &&
           collection_tree_delete(collection_second_tree(stream), id_key(stream, 'p', group, id));
}

static struct collection_span pending_span(struct collection *stream, char letter, uint64_t owner,
                                           struct collection_id low, struct collection_id high)
{
    struct collection_tree tree = collection_second_tree(stream);
    uint8_t last[ID_SIZE + 1] = {0};
    uint64_t first = collection_tree_rank(tree, id_key(stream, letter, owner, low));
    (void)id_write(last, high);
    struct base_bytes end = key_make(stream, letter, owner, base_bytes_of(last, sizeof(last)));
    return span_of(stream, first, collection_tree_rank(tree, end));
}

struct collection_span collection_pending_of_group(struct collection *stream, uint64_t group,
                                                   struct collection_id low,
                                                   struct collection_id high)
{
    return pending_span(stream, 'p', group, low, high);
}

struct collection_span collection_pending_of_consumer(struct collection *stream, uint64_t consumer,
                                                      struct collection_id low,
                                                      struct collection_id high)
{
    return pending_span(stream, 'q', consumer, low, high);
}

/* ---- The queues of a group ---- */

bool collection_queues_find(struct collection *stream, uint64_t group,
                            struct collection_queues *ret_queues)
{
    struct record record;
    if (!stream->head.is_extended ||
        !record_find(stream, key_make(stream, 'u', group, base_bytes_of(NULL, 0)), 3, &record))
        return false;
    const uint64_t *n = record.numbers;
    *ret_queues = (struct collection_queues){{n[0], n[1]}, n[2]};
    return true;
}

void collection_queues_put(struct collection *stream, uint64_t group,
                           struct collection_queues queues)
{
    const struct record record = {
        .key = key_make(stream, 'u', group, base_bytes_of(NULL, 0)),
        .numbers = {queues.indexed.ms, queues.indexed.sequence, queues.first_release}};
    stream->head.is_extended = true;
    record_put(stream, &record, 3);
}

struct collection_queues collection_queues_build(struct collection *stream, uint64_t group)
{
    struct collection_queues queues = {.indexed = COLLECTION_ID_MIN};
    struct collection_pending pending = {.id = COLLECTION_ID_MIN};
    (void)collection_queues_find(stream, group, &queues);
    if (collection_id_compare(queues.indexed, COLLECTION_ID_MAX) == 0)
        return queues;
    /* Older versions have stored a part of the queue. The span begins with its last entry, which does no harm. */
    struct collection_span rest =
        pending_span(stream, 'p', group, queues.indexed, COLLECTION_ID_MAX);
    if (!collection_tree_want(collection_second_tree(stream), rest.first, rest.count))
        return queues;
    for (uint64_t i = 0; i < rest.count; i++) {
        if (collection_pending_at(stream, group, rest.first + i, &pending) && pending.release == 0)
            queue_join(stream, group, &pending);
    }
    queues.indexed = COLLECTION_ID_MAX;
    collection_queues_put(stream, group, queues);
    return queues;
}

struct collection_span collection_queue_released(struct collection *stream, uint64_t group,
                                                 uint64_t first_release)
{
    if (!stream->head.is_extended)
        return (struct collection_span){0, 0};
    uint64_t first = number_rank(stream, 'r', group, first_release);
    return span_of(stream, first, owner_rank(stream, 'r', group + 1));
}

struct collection_span collection_queue_delivered(struct collection *stream, uint64_t group,
                                                  uint64_t before_ms)
{
    uint64_t first = owner_rank(stream, 't', group);
    return span_of(stream, first, number_rank(stream, 't', group, before_ms));
}

bool collection_stream_has_released(struct collection *stream)
{
    return stream->head.is_extended && owner_rank(stream, 'r', 0) < owner_rank(stream, 's', 0);
}

bool collection_queue_at(struct collection *stream, uint64_t rank,
                         struct collection_pending *ret_pending)
{
    struct record record;
    if (!record_at(stream, rank, 0, &record) ||
        !is_sound(stream, record.key.size == OWNED_SIZE + NUMBER_SIZE + ID_SIZE))
        return false;
    const uint8_t *at = record.key.data + OWNED_SIZE;
    *ret_pending = (struct collection_pending){.id = id_read(at + NUMBER_SIZE)};
    *(record.key.data[0] == 'r' ? &ret_pending->release : &ret_pending->delivered_ms) =
        base_get_be64(at);
    return true;
}

void collection_queue_leave(struct collection *stream, uint64_t group,
                            const struct collection_pending *pending)
{
    (void)collection_tree_delete(collection_second_tree(stream), queue_key(stream, group, pending));
}
