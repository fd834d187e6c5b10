/*
 * lib/collection/commands/members -- commands that are alike for several types: they count, list, look up or
 * remove elements.
 */
#include "lib/collection/commands/commands_int.h"

/* ---- Counting ---- */

static void count_run(struct collection_run *run, enum base_type type)
{
    const struct collection *collection = collection_key(run, 1, type);
    if (collection != NULL)
        collection_reply_count(run, collection_count(collection));
}

void collection_hlen(struct collection_run *run)
{
    struct collection *hash = collection_key(run, 1, BASE_TYPE_HASH);
    if (hash != NULL)
        collection_reply_count(run, collection_is_timed(hash) && !TORC_MUTANT(FIELD_EXPIRED_COUNTED)
                                        ? collection_count(hash) - collection_fields_expired(hash)
                                        : collection_count(hash));
}

void collection_llen(struct collection_run *run)
{
    count_run(run, BASE_TYPE_LIST);
}

void collection_scard(struct collection_run *run)
{
    count_run(run, BASE_TYPE_SET);
}

void collection_zcard(struct collection_run *run)
{
    count_run(run, BASE_TYPE_ZSET);
}

void collection_xlen(struct collection_run *run)
{
    count_run(run, BASE_TYPE_STREAM);
}

/* ---- Listing ---- */

static void list_run(struct collection_run *run, enum base_type type,
                     enum collection_part_kind kind, unsigned shown)
{
    struct collection *collection = collection_key(run, 1, type);
    if (collection == NULL)
        return;
    struct collection_range all = {.count = collection_count(collection)};
    uint64_t expired = collection_is_timed(collection) ? collection_fields_expired(collection) : 0;
    (void)collection_reply_list(run, kind, all.count - expired);
    if (expired > 0)
        collection_reply_live(run, collection, shown);
    else
        collection_reply_range(run, collection, all, shown);
}

void collection_hgetall(struct collection_run *run)
{
    list_run(run, BASE_TYPE_HASH, COLLECTION_MAP, COLLECTION_NAMES | COLLECTION_VALUES);
}

void collection_hkeys(struct collection_run *run)
{
    list_run(run, BASE_TYPE_HASH, COLLECTION_ARRAY, COLLECTION_NAMES);
}

void collection_hvals(struct collection_run *run)
{
    list_run(run, BASE_TYPE_HASH, COLLECTION_ARRAY, COLLECTION_VALUES);
}

void collection_smembers(struct collection_run *run)
{
    list_run(run, BASE_TYPE_SET, COLLECTION_SET, COLLECTION_NAMES);
}

/* ---- Looking up ---- */

/* `shown` 0: replies whether each element exists. */
static void find_run(struct collection_run *run, enum base_type type, unsigned shown, bool is_list)
{
    struct collection *collection = collection_key(run, 1, type);
    struct collection_element element;
    if (collection == NULL)
        return;
    if (is_list)
        (void)collection_reply_list(run, COLLECTION_ARRAY, run->arg_count - 2);
    for (size_t i = 2; i < run->arg_count; i++) {
        bool exists = collection_live_element_find(collection, run->args[i], &element);
        if (shown == 0)
            collection_reply_integer(run, exists);
        else if (exists)
            collection_reply_element(run, element, shown);
        else
            collection_reply(run, COLLECTION_NULL);
    }
}

void collection_hget(struct collection_run *run)
{
    find_run(run, BASE_TYPE_HASH, COLLECTION_VALUES, false /* is_list */);
}

void collection_hmget(struct collection_run *run)
{
    find_run(run, BASE_TYPE_HASH, COLLECTION_VALUES, true /* is_list */);
}

void collection_hexists(struct collection_run *run)
{
    find_run(run, BASE_TYPE_HASH, 0, false /* is_list */);
}

void collection_sismember(struct collection_run *run)
{
    find_run(run, BASE_TYPE_SET, 0, false /* is_list */);
}

void collection_smismember(struct collection_run *run)
{
    find_run(run, BASE_TYPE_SET, 0, true /* is_list */);
}

void collection_zscore(struct collection_run *run)
{
    find_run(run, BASE_TYPE_ZSET, COLLECTION_SCORES, false /* is_list */);
}

void collection_zmscore(struct collection_run *run)
{
    find_run(run, BASE_TYPE_ZSET, COLLECTION_SCORES, true /* is_list */);
}

/* ---- Removing ---- */

static void remove_run(struct collection_run *run, enum base_type type)
{
    struct collection *collection = collection_key(run, 1, type);
    uint64_t count = 0;
    for (size_t i = 2; collection != NULL && i < run->arg_count; i++)
        count +=
            (collection_is_timed(collection) ? collection_field_remove
                                             : collection_element_remove)(collection, run->args[i]);
    collection_reply_count(run, count);
}

void collection_hdel(struct collection_run *run)
{
    remove_run(run, BASE_TYPE_HASH);
}

void collection_srem(struct collection_run *run)
{
    remove_run(run, BASE_TYPE_SET);
}

void collection_zrem(struct collection_run *run)
{
    remove_run(run, BASE_TYPE_ZSET);
}
