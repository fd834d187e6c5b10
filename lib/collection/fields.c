#include "lib/collection/fields.h"

#include "lib/base/hash.h"

enum { TIME_SIZE = 6, HASH_SIZE = 5, BY_NAME = 0xff, NAME_AT = TIME_SIZE + HASH_SIZE };

/* With it no shift makes a stored time negative, and none begins with BY_NAME. */
#define TIME_BIAS_MS (INT64_C(1) << 46)
#define TIME_MS_MAX  (UINT64_C(1) << 47)

/* ---- Items ---- */

static void time_write(uint8_t at[TIME_SIZE], const struct collection *hash, uint64_t time_ms)
{
    time_ms = time_ms < TIME_MS_MAX ? time_ms : TIME_MS_MAX;
    uint64_t stored = (uint64_t)((int64_t)time_ms - hash->head.times.shift_ms + TIME_BIAS_MS);
    base_put_be32(at, (uint32_t)(stored >> 16));
    at[4] = (uint8_t)(stored >> 8);
    at[5] = (uint8_t)stored;
}

static uint64_t time_read(const uint8_t at[TIME_SIZE], int64_t shift_ms)
{
    int64_t stored = (int64_t)base_get_be32(at) << 16 | at[4] << 8 | at[5];
    return stored + shift_ms > TIME_BIAS_MS ? (uint64_t)(stored + shift_ms - TIME_BIAS_MS) : 1;
}

/* The key is valid until the next one is made. With the hash of the name, the fields of one millisecond are in
 * the order of the first tree, so a mass expiry is removed page by page. */
static struct base_bytes key_make(struct collection *hash, struct base_bytes prefix,
                                  struct base_bytes name)
{
    struct base_builder *key = &hash->keys[1];
    uint8_t name_hash[sizeof(uint64_t)];
    base_put_be64(name_hash, base_hash(name));
    key->size = 0;
    base_builder_reserve(key, NAME_AT + name.size);
    base_builder_append(key, prefix);
    base_builder_append(key, base_bytes_of(name_hash, HASH_SIZE));
    base_builder_append(key, name);
    return base_builder_bytes(key);
}

static struct base_bytes key_by_name(struct collection *hash, struct base_bytes name)
{
    const uint8_t mark = BY_NAME;
    return key_make(hash, base_bytes_of(&mark, 1), name);
}

/* Gets the item with this rank among the times. False: there is trouble. */
static bool timed_item_at(struct collection *hash, uint64_t rank, struct collection_item *ret_item)
{
    if (!collection_tree_get(collection_second_tree(hash), rank, ret_item))
        return false;
    if (ret_item->key.size >= NAME_AT && ret_item->key.data[0] != BY_NAME)
        return true;
    collection_trouble(hash, TORC_DAMAGED);
    return false;
}

/* 0: there is trouble. */
static uint64_t time_at(struct collection *hash, uint64_t rank)
{
    struct collection_item item;
    return timed_item_at(hash, rank, &item) ? time_read(item.key.data, hash->head.times.shift_ms)
                                            : 0;
}

/* Gets the stored time of a field. False: it has none, or there is trouble. */
static bool time_find(struct collection *hash, struct base_bytes name, uint8_t ret_time[TIME_SIZE])
{
    struct base_bytes value;
    if (!collection_is_timed(hash) ||
        !collection_tree_find(collection_second_tree(hash), key_by_name(hash, name),
                              NULL /* rank */, &value))
        return false;
    if (value.size == TIME_SIZE)
        memcpy(ret_time, value.data, TIME_SIZE);
    else
        collection_trouble(hash, TORC_DAMAGED);
    return value.size == TIME_SIZE;
}

/* ---- Reading ---- */

uint64_t collection_field_expiry(struct collection *hash, struct base_bytes name)
{
    uint8_t time[TIME_SIZE];
    return time_find(hash, name, time) ? time_read(time, hash->head.times.shift_ms) : 0;
}

bool collection_expiry_has_passed(struct collection *hash, uint64_t expiry_ms)
{
    struct collection_clock *clock = hash->config.clock;
    if (clock == NULL || expiry_ms == 0)
        return false;
    if (expiry_ms <= clock->judged_ms)
        return true;
    if (clock->until_ms == 0 || expiry_ms < clock->until_ms)
        clock->until_ms = expiry_ms;
    return false;
}

/* The head's first expiry is that of the stored hash, so it spares the search only before any change. */
uint64_t collection_fields_expired(struct collection *hash)
{
    const struct collection_clock *clock = hash->config.clock;
    uint64_t count = hash->head.times.count;
    uint8_t next[TIME_SIZE];
    if (count == 0 || clock == NULL ||
        (hash->change == COLLECTION_UNCHANGED &&
         !collection_expiry_has_passed(hash, hash->head.times.first_ms)))
        return 0;
    time_write(next, hash, clock->judged_ms + 1);
    uint64_t rank =
        collection_tree_rank(collection_second_tree(hash), base_bytes_of(next, sizeof(next)));
    if (rank < count)
        (void)collection_expiry_has_passed(hash, time_at(hash, rank));
    if (hash->trouble == TORC_OK && (rank > count || rank > collection_count(hash)))
        collection_trouble(hash, TORC_DAMAGED);
    return rank < collection_count(hash) ? rank : collection_count(hash);
}

bool collection_fields_want(struct collection *hash)
{
    bool has_fields = collection_tree_want(collection_first_tree(hash), 0, UINT64_MAX);
    uint64_t count = hash->head.times.count;
    return collection_tree_want(collection_second_tree(hash), count, count) && has_fields;
}

/* ---- Changing ---- */

static void count_update(struct collection *hash)
{
    hash->head.times.count = (collection_tree_count(collection_second_tree(hash)) + 1) / 2;
}

uint64_t collection_field_set_expiry(struct collection *hash, struct base_bytes name,
                                     uint64_t expiry_ms)
{
    struct collection_tree tree = collection_second_tree(hash);
    uint8_t bytes[TIME_SIZE];
    const struct base_bytes time = base_bytes_of(bytes, sizeof(bytes));
    uint64_t old_ms =
        time_find(hash, name, bytes) ? time_read(bytes, hash->head.times.shift_ms) : 0;
    if (old_ms == 0 && expiry_ms == 0)
        return 0;
    if (old_ms != 0)
        (void)collection_tree_delete(tree, key_make(hash, time, name));
    if (expiry_ms == 0) {
        (void)collection_tree_delete(tree, key_by_name(hash, name));
    } else {
        time_write(bytes, hash, expiry_ms);
        (void)collection_tree_put(tree,
                                  (struct collection_item){.key = key_make(hash, time, name)});
        (void)collection_tree_put(tree, (struct collection_item){key_by_name(hash, name), time});
        if (hash->config.clock != NULL)
            hash->config.clock->has_set_expiry = true;
    }
    count_update(hash);
    return old_ms;
}

static bool value_put(struct collection *hash, struct base_bytes name, struct base_bytes value)
{
    return collection_element_put(hash, (struct collection_element){.name = name, .value = value});
}

bool collection_field_put(struct collection *hash, struct base_bytes name, struct base_bytes value)
{
    if (!collection_is_timed(hash))
        return value_put(hash, name, value);
    uint64_t old_ms = collection_field_expiry(hash, name);
    bool had_expired = collection_expiry_has_passed(hash, old_ms);
    if (old_ms != 0)
        (void)collection_field_set_expiry(hash, name, 0);
    if (had_expired)
        hash->config.clock->dropped_count++;
    return value_put(hash, name, value) || had_expired;
}

bool collection_field_update(struct collection *hash, struct base_bytes name,
                             struct base_bytes value)
{
    return collection_field_has_expired(hash, name) ? collection_field_put(hash, name, value)
                                                    : value_put(hash, name, value);
}

bool collection_field_remove(struct collection *hash, struct base_bytes name)
{
    if (collection_field_has_expired(hash, name))
        return false;
    if (collection_is_timed(hash))
        (void)collection_field_set_expiry(hash, name, 0);
    return collection_element_remove(hash, name);
}

/* The items by time go last, as one range. So a run that lacks a page still names those of the later fields. */
uint64_t collection_fields_remove_expired(struct collection *hash, uint64_t count_max,
                                          uint64_t read_size_max)
{
    struct collection_tree tree = collection_second_tree(hash);
    struct base_builder name = base_builder_empty(hash->config.allocator);
    uint64_t expired = collection_fields_expired(hash), count = 0;
    for (; count < hash->head.times.count && count < expired; count++) {
        if (count > 0 && (count >= count_max || hash->read_size >= read_size_max))
            break;
        struct collection_item item;
        if (!timed_item_at(hash, count, &item))
            continue;
        name.size = 0;
        base_builder_append(&name, base_bytes_of(item.key.data + NAME_AT, item.key.size - NAME_AT));
        bool has_field = collection_element_remove(hash, base_builder_bytes(&name));
        bool has_time = collection_tree_delete(tree, key_by_name(hash, base_builder_bytes(&name)));
        if (hash->trouble == TORC_OK && !(has_field && has_time))
            collection_trouble(hash, TORC_DAMAGED);
    }
    collection_tree_remove(tree, 0, count);
    count_update(hash);
    if (count > 0)
        hash->config.clock->dropped_count += count;
    base_builder_fini(&name);
    return count;
}

void collection_fields_adopt(struct collection *copy, struct collection *from)
{
    struct collection_clock *own = copy->config.clock;
    copy->config.clock = from->config.clock;
    (void)collection_fields_remove_expired(copy, UINT64_MAX, UINT64_MAX);
    copy->config.clock = own;
    collection_times_shift(&copy->head.times,
                           (int64_t)own->ahead_ms - (int64_t)from->config.clock->ahead_ms);
}

/* ---- The head ---- */

bool collection_fields_settle(struct collection *hash)
{
    struct collection_times *times = &hash->head.times;
    if (!collection_is_timed(hash) || hash->change == COLLECTION_UNCHANGED)
        return false;
    bool all_expire = times->count >= collection_count(hash);
    times->first_ms = time_at(hash, 0);
    times->last_ms = all_expire ? time_at(hash, times->count - 1) : 0;
    if (hash->trouble == TORC_OK &&
        (collection_tree_count(collection_second_tree(hash)) != 2 * times->count ||
         times->count > collection_count(hash) || (all_expire && times->last_ms < times->first_ms)))
        collection_trouble(hash, TORC_DAMAGED);
    return collection_expiry_has_passed(hash, times->last_ms);
}

struct collection_times collection_times_of(uint64_t field_count, uint64_t item_count,
                                            struct base_bytes first_key, struct base_bytes last_key)
{
    if (item_count < 2 || first_key.size < TIME_SIZE || last_key.size < TIME_SIZE)
        return (struct collection_times){0};
    return (struct collection_times){
        .count = item_count / 2,
        .first_ms = time_read(first_key.data, 0 /* shift */),
        .last_ms = item_count / 2 == field_count ? time_read(last_key.data, 0 /* shift */) : 0};
}
