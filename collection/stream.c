#include "collection/stream.h"

#include "base/assert.h"

enum { NUMBER_SIZE = 8, ID_SIZE = 16, OWNED_SIZE = 1 + NUMBER_SIZE, FIELDS_MAX = 6 };

/* ---- Keys and values ---- */

/* Each tree has memory for one key, which is valid until the next one is made. */
static struct base_bytes key_make(struct collection *stream, char letter, uint64_t owner,
                                  struct base_bytes name)
{
    struct base_builder *key = &stream->keys[1];
    *base_builder_resize(key, 1) = (uint8_t)letter;
    if (letter != 'a' && letter != 'g')
        base_put_be64(base_builder_grow(key, NUMBER_SIZE), owner);
    base_builder_append(key, name);
    return base_builder_bytes(key);
}

static struct base_bytes id_write(uint8_t at[ID_SIZE], struct collection_id id)
{
    base_put_be64(at, id.ms);
    base_put_be64(at + NUMBER_SIZE, id.sequence);
    return base_bytes_of(at, ID_SIZE);
}

static struct collection_id id_read(const uint8_t *at)
{
    return (struct collection_id){base_get_be64(at), base_get_be64(at + NUMBER_SIZE)};
}

static struct base_bytes id_key(struct collection *stream, char letter, uint64_t owner,
                                struct collection_id id)
{
    uint8_t bytes[ID_SIZE];
    return key_make(stream, letter, owner, id_write(bytes, id));
}

static struct base_bytes behind(struct base_bytes bytes, size_t size)
{
    return base_bytes_of(bytes.data + size, bytes.size - size);
}

static bool is_sound(struct collection *stream, bool holds)
{
    if (!holds)
        collection_trouble(stream, TORC_DAMAGED);
    return holds;
}

/* An item of the second tree: numbers, and then perhaps a name. */
struct record {
    struct base_bytes key, rest;
    uint64_t numbers[FIELDS_MAX];
};

static bool record_read(struct collection *stream, struct collection_item item, size_t count,
                        struct record *ret_record)
{
    if (!is_sound(stream, item.key.size > 0 && item.value.size >= count * NUMBER_SIZE))
        return false;
    *ret_record = (struct record){.key = item.key, .rest = behind(item.value, count * NUMBER_SIZE)};
    for (size_t i = 0; i < count; i++)
        ret_record->numbers[i] = base_get_be64(item.value.data + i * NUMBER_SIZE);
    return true;
}

static bool record_find(struct collection *stream, struct base_bytes key, size_t count,
                        struct record *ret_record)
{
    struct collection_item item = {.key = key};
    return collection_tree_find(collection_second_tree(stream), key, NULL /* rank */,
                                &item.value) &&
           record_read(stream, item, count, ret_record);
}

static bool record_at(struct collection *stream, uint64_t rank, size_t count,
                      struct record *ret_record)
{
    struct collection_item item;
    return collection_tree_get(collection_second_tree(stream), rank, &item) &&
           record_read(stream, item, count, ret_record);
}

static void record_put(struct collection *stream, const struct record *record, size_t count)
{
    struct base_builder value = base_builder_empty(stream->config.allocator);
    TORC_ASSERT(count <= FIELDS_MAX);
    for (size_t i = 0; i < count; i++)
        base_put_be64(base_builder_grow(&value, NUMBER_SIZE), record->numbers[i]);
    base_builder_append(&value, record->rest);
    (void)collection_tree_put(collection_second_tree(stream),
                              (struct collection_item){record->key, base_builder_bytes(&value)});
    base_builder_fini(&value);
}

static struct collection_span span_of(const struct collection *stream, uint64_t first, uint64_t end)
{
    return (struct collection_span){first,
                                    end > first && stream->trouble == TORC_OK ? end - first : 0};
}

static uint64_t owner_rank(struct collection *stream, char letter, uint64_t owner)
{
    return collection_tree_rank(collection_second_tree(stream),
                                key_make(stream, letter, owner, base_bytes_of(NULL, 0)));
}

static struct collection_span owner_span(struct collection *stream, char letter, uint64_t owner)
{
    uint64_t first = owner_rank(stream, letter, owner);
    return span_of(stream, first, owner_rank(stream, letter, owner + 1));
}

static void span_remove(struct collection *stream, struct collection_span span)
{
    collection_tree_remove(collection_second_tree(stream), span.first, span.count);
}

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
    *ret_group = group_of(&record, behind(record.key, 1));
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
    span_remove(stream, owner_span(stream, 'p', group->number));
    span_remove(stream, consumers);
    (void)collection_tree_delete(collection_second_tree(stream),
                                 key_make(stream, 'g', 0, group->name));
}

struct collection_span collection_groups(struct collection *stream)
{
    uint64_t first = owner_rank(stream, 'g', 0);
    return span_of(stream, first, owner_rank(stream, 'p', 0));
}

bool collection_consumer_find(struct collection *stream, uint64_t group, struct base_bytes name,
                              struct collection_consumer *ret_consumer)
{
    struct record record;
    if (!record_find(stream, key_make(stream, 'c', group, name), 2, &record))
        return false;
    *ret_consumer = (struct collection_consumer){name, group, record.numbers[0], record.numbers[1]};
    return true;
}

bool collection_consumer_at(struct collection *stream, uint64_t rank,
                            struct collection_consumer *ret_consumer)
{
    struct record record;
    if (!record_at(stream, rank, 2, &record) || !is_sound(stream, record.key.size >= OWNED_SIZE))
        return false;
    *ret_consumer = (struct collection_consumer){behind(record.key, OWNED_SIZE),
                                                 base_get_be64(record.key.data + 1),
                                                 record.numbers[0], record.numbers[1]};
    return true;
}

void collection_consumer_put(struct collection *stream, struct collection_consumer *consumer)
{
    if (consumer->number == 0)
        consumer->number = number_take(stream);
    const struct record record = {.key = key_make(stream, 'c', consumer->group, consumer->name),
                                  .numbers = {consumer->number, consumer->seen_ms}};
    record_put(stream, &record, 2);
}

uint64_t collection_consumer_remove(struct collection *stream,
                                    const struct collection_consumer *consumer)
{
    struct collection_tree tree = collection_second_tree(stream);
    struct collection_span own = owner_span(stream, 'q', consumer->number);
    struct collection_pending pending;
    uint64_t count = collection_tree_count(tree);
    if (!collection_tree_want(tree, own.first, own.count))
        return 0;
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
        (struct collection_pending){id, record.numbers[0], record.numbers[1], record.rest};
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

/* Takes a pending entry from its consumer. False: it is not pending. */
static bool pending_release(struct collection *stream, uint64_t group, struct collection_id id)
{
    struct collection_pending pending;
    struct collection_consumer consumer;
    if (!collection_pending_find(stream, group, id, &pending))
        return false;
    if (collection_consumer_find(stream, group, pending.consumer, &consumer))
        (void)collection_tree_delete(collection_second_tree(stream),
                                     id_key(stream, 'q', consumer.number, id));
    return true;
}

void collection_pending_put(struct collection *stream, const struct collection_consumer *consumer,
                            struct collection_pending pending)
{
    (void)pending_release(stream, consumer->group, pending.id);
    const struct record record = {id_key(stream, 'p', consumer->group, pending.id), consumer->name,
                                  .numbers = {pending.delivered_ms, pending.deliveries}};
    record_put(stream, &record, 2);
    record_put(stream, &(struct record){.key = id_key(stream, 'q', consumer->number, pending.id)},
               0);
}

bool collection_pending_remove(struct collection *stream, uint64_t group, struct collection_id id)
{
    return pending_release(stream, group, id) &&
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
