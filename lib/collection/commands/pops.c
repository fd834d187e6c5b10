/*
 * lib/collection/commands/pops -- commands that take elements from an end of a list or a sorted set. A
 * blocking command here is one try. The router waits, and runs it again.
 */
#include "lib/collection/commands/commands_int.h"

void collection_pop_range(struct collection_run *run, struct collection *collection,
                          bool is_from_end, uint64_t count, unsigned shown)
{
    uint64_t total = collection_count(collection);
    struct collection_range range = {.count = count < total ? count : total,
                                     .is_reverse = is_from_end};
    range.first = is_from_end ? total - range.count : 0;
    collection_reply_range(run, collection, range, shown);
    collection_elements_remove(collection, range.first, range.count);
}

static uint64_t count_of(const struct collection *collection, int64_t wanted)
{
    uint64_t total = collection_count(collection);
    return (uint64_t)wanted < total ? (uint64_t)wanted : total;
}

/* ---- One key ---- */

static void list_pop(struct collection_run *run, bool is_from_end)
{
    bool has_count = run->arg_count == 3;
    int64_t count = 1;
    if (run->arg_count > 3)
        (void)collection_fail_arity(run, is_from_end ? "rpop" : "lpop");
    else if (has_count)
        (void)collection_at_least(run, 2, 0, COLLECTION_NOT_POSITIVE, &count);
    struct collection *list = run->has_failed ? NULL : collection_key(run, 1, BASE_TYPE_LIST);
    if (list == NULL)
        return;
    if (!collection_exists(list))
        collection_reply(run, has_count ? COLLECTION_NULL_ARRAY : COLLECTION_NULL);
    else if (has_count)
        (void)collection_reply_list(run, COLLECTION_ARRAY, count_of(list, count));
    collection_pop_range(run, list, is_from_end, (uint64_t)count, COLLECTION_NAMES);
}

void collection_lpop(struct collection_run *run)
{
    list_pop(run, false /* is_from_end */);
}

void collection_rpop(struct collection_run *run)
{
    list_pop(run, true /* is_from_end */);
}

static void sorted_pop(struct collection_run *run, bool is_from_end)
{
    unsigned shown = COLLECTION_NAMES | COLLECTION_SCORES;
    int64_t count = 1;
    if (run->arg_count > 3)
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    else if (run->arg_count == 3 && collection_at_least(run, 2, 0, COLLECTION_NOT_POSITIVE, &count))
        shown |= COLLECTION_PAIRED;
    struct collection *set = run->has_failed ? NULL : collection_key(run, 1, BASE_TYPE_ZSET);
    if (set == NULL)
        return;
    collection_reply_elements(run, count_of(set, count) * (run->arg_count == 3 ? 1 : 2), shown);
    collection_pop_range(run, set, is_from_end, (uint64_t)count, shown);
}

void collection_zpopmin(struct collection_run *run)
{
    sorted_pop(run, false /* is_from_end */);
}

void collection_zpopmax(struct collection_run *run)
{
    sorted_pop(run, true /* is_from_end */);
}

/* ---- Waiting ---- */

bool collection_timeout(struct collection_run *run, size_t word)
{
    const double ms_max = 9223372036854775807.0;
    double seconds;
    if (!collection_score_parse(run->args[word], true /* is_strict */, &seconds))
        return collection_fail(run, "ERR timeout is not a float or out of range");
    if (seconds * 1000 >= ms_max)
        return collection_fail(run, "ERR timeout is out of range");
    if (seconds * 1000 <= -1)
        return collection_fail(run, "ERR timeout is negative");
    if (run->wait != NULL) /* Less than a millisecond must not become "for ever". */
        run->wait->timeout_ms = seconds <= 0 ? 0 : seconds < 0.001 ? 1 : (uint64_t)(seconds * 1000);
    return true;
}

void collection_block(struct collection_run *run)
{
    collection_reply(run, COLLECTION_NULL_ARRAY);
    if (run->wait != NULL)
        run->wait->blocks = !run->has_failed;
}

struct collection *collection_awaited_key(struct collection_run *run, size_t word,
                                          enum base_type type)
{
    struct collection *collection = run->open(run->context, run->args[word]);
    if (run->wait != NULL && run->wait->demand == 0)
        run->wait->demand = type;
    if (run->wait == NULL || !run->wait->has_waited || !collection_exists(collection) ||
        collection->head.type == type)
        return collection_key(run, word, type);
    return NULL;
}

/* ---- The first of several keys ---- */

static void first_pop(struct collection_run *run, const struct collection_pop *pop)
{
    bool is_sorted = pop->type == BASE_TYPE_ZSET;
    unsigned shown = COLLECTION_NAMES | (is_sorted ? COLLECTION_SCORES : 0U);
    for (size_t i = pop->first_key; i < pop->first_key + pop->key_count && !run->has_failed; i++) {
        struct collection *collection = collection_awaited_key(run, i, pop->type);
        if (collection == NULL || !collection_exists(collection))
            continue;
        (void)collection_reply_list(run, COLLECTION_ARRAY, is_sorted && !pop->is_multiple ? 3 : 2);
        collection_reply_bulk(run, run->args[i]);
        if (pop->is_multiple)
            (void)collection_reply_list(run, COLLECTION_ARRAY, count_of(collection, pop->count));
        collection_pop_range(run, collection, pop->is_from_end, (uint64_t)pop->count,
                             is_sorted && pop->is_multiple ? shown | COLLECTION_NESTED : shown);
        return;
    }
    if (pop->blocks)
        collection_block(run);
    else
        collection_reply(run, COLLECTION_NULL_ARRAY);
}

static void blocking_pop(struct collection_run *run, enum base_type type, bool is_from_end)
{
    if (collection_timeout(run, run->arg_count - 1))
        first_pop(run, &(struct collection_pop){.type = type,
                                                .first_key = 1,
                                                .key_count = run->arg_count - 2,
                                                .is_from_end = is_from_end,
                                                .count = 1,
                                                .blocks = true});
}

void collection_blpop(struct collection_run *run)
{
    blocking_pop(run, BASE_TYPE_LIST, false /* is_from_end */);
}

void collection_brpop(struct collection_run *run)
{
    blocking_pop(run, BASE_TYPE_LIST, true /* is_from_end */);
}

void collection_bzpopmin(struct collection_run *run)
{
    blocking_pop(run, BASE_TYPE_ZSET, false /* is_from_end */);
}

void collection_bzpopmax(struct collection_run *run)
{
    blocking_pop(run, BASE_TYPE_ZSET, true /* is_from_end */);
}

/* Reads "numkeys key [key ...] end [COUNT count]". */
static bool multiple_read(struct collection_run *run, struct collection_pop *pop)
{
    bool is_sorted = pop->type == BASE_TYPE_ZSET;
    int64_t key_count;
    if (!collection_at_least(run, pop->first_key - 1, 1, "ERR numkeys should be greater than 0",
                             &key_count))
        return false;
    if ((uint64_t)key_count >= run->arg_count - pop->first_key)
        return collection_fail(run, COLLECTION_SYNTAX_ERROR);
    pop->key_count = (size_t)key_count;
    size_t word = pop->first_key + pop->key_count;
    pop->is_from_end = collection_word_is(run, word, is_sorted ? "MAX" : "RIGHT");
    if (!pop->is_from_end && !collection_word_is(run, word, is_sorted ? "MIN" : "LEFT"))
        return collection_fail(run, COLLECTION_SYNTAX_ERROR);
    if (++word + 1 < run->arg_count && collection_word_is(run, word, "COUNT")) {
        if (!collection_at_least(run, word + 1, 1, "ERR count should be greater than 0",
                                 &pop->count))
            return false;
        word += 2;
    }
    return word == run->arg_count || collection_fail(run, COLLECTION_SYNTAX_ERROR);
}

static void multiple_pop(struct collection_run *run, enum base_type type, bool blocks)
{
    struct collection_pop pop = {.type = type,
                                 .first_key = blocks ? 3 : 2,
                                 .count = 1,
                                 .is_multiple = true,
                                 .blocks = blocks};
    if (multiple_read(run, &pop) && (!blocks || collection_timeout(run, 1)))
        first_pop(run, &pop);
}

void collection_lmpop(struct collection_run *run)
{
    multiple_pop(run, BASE_TYPE_LIST, false /* blocks */);
}

void collection_blmpop(struct collection_run *run)
{
    multiple_pop(run, BASE_TYPE_LIST, true /* blocks */);
}

void collection_zmpop(struct collection_run *run)
{
    multiple_pop(run, BASE_TYPE_ZSET, false /* blocks */);
}

void collection_bzmpop(struct collection_run *run)
{
    multiple_pop(run, BASE_TYPE_ZSET, true /* blocks */);
}
