/*
 * lib/collection/commands/list -- commands on lists, but for the pops (pops.c).
 */
#include "lib/collection/commands/commands_int.h"

static void element_insert(struct collection *list, uint64_t rank, struct base_bytes element)
{
    collection_tree_insert(collection_first_tree(list), rank,
                           (struct collection_item){.value = element});
}

/* ---- Pushing ---- */

static void push_run(struct collection_run *run, uint64_t rank, bool creates)
{
    struct collection *list =
        (creates ? collection_key_to_fill : collection_key)(run, 1, BASE_TYPE_LIST);
    if (list == NULL)
        return;
    for (size_t i = 2; i < run->arg_count && collection_exists(list); i++)
        element_insert(list, rank, run->args[i]);
    collection_reply_count(run, collection_count(list));
}

void collection_lpush(struct collection_run *run)
{
    push_run(run, 0, true /* creates */);
}

void collection_rpush(struct collection_run *run)
{
    push_run(run, UINT64_MAX, true /* creates */);
}

void collection_lpushx(struct collection_run *run)
{
    push_run(run, 0, false /* creates */);
}

void collection_rpushx(struct collection_run *run)
{
    push_run(run, UINT64_MAX, false /* creates */);
}

/* ---- By position ---- */

/* A position before the first element gives a rank behind the last. */
static uint64_t rank_of(const struct collection *list, int64_t index)
{
    return (uint64_t)index + (index < 0 ? collection_count(list) : 0);
}

void collection_lindex(struct collection_run *run)
{
    struct collection *list = collection_key(run, 1, BASE_TYPE_LIST);
    struct collection_element element;
    int64_t index = 0;
    if (list == NULL || (collection_exists(list) && !collection_integer(run, 2, &index)))
        return;
    if (collection_element_at(list, rank_of(list, index), &element))
        collection_reply_bulk(run, element.name);
    else
        collection_reply(run, COLLECTION_NULL);
}

void collection_lset(struct collection_run *run)
{
    struct collection *list = collection_key(run, 1, BASE_TYPE_LIST);
    int64_t index;
    if (list != NULL && !collection_exists(list))
        (void)collection_fail(run, "ERR no such key");
    if (list == NULL || run->has_failed || !collection_integer(run, 2, &index))
        return;
    if (rank_of(list, index) >= collection_count(list))
        (void)collection_fail(run, "ERR index out of range");
    collection_tree_set(collection_first_tree(list), rank_of(list, index),
                        (struct collection_item){.value = run->args[3]});
    collection_reply_ok(run);
}

static struct collection *range_read(struct collection_run *run, struct collection_range *ret_range)
{
    int64_t first, last;
    if (!collection_integer(run, 2, &first) || !collection_integer(run, 3, &last))
        return NULL;
    struct collection *list = collection_key(run, 1, BASE_TYPE_LIST);
    if (list != NULL)
        *ret_range = collection_range_of(first, last, collection_count(list));
    return list;
}

void collection_lrange(struct collection_run *run)
{
    struct collection_range range;
    struct collection *list = range_read(run, &range);
    if (list == NULL)
        return;
    collection_reply_elements(run, range.count, COLLECTION_NAMES);
    collection_reply_range(run, list, range, COLLECTION_NAMES);
}

void collection_ltrim(struct collection_run *run)
{
    struct collection_range range;
    struct collection *list = range_read(run, &range);
    if (list == NULL)
        return;
    collection_elements_remove(list, range.first + range.count, UINT64_MAX);
    collection_elements_remove(list, 0, range.first);
    collection_reply_ok(run);
}

/* ---- By value ---- */

struct search {
    struct collection *list;
    struct base_bytes wanted;
    bool is_from_end;
    uint64_t passed, passed_max; /* Elements that it has looked at. */
};

/* Finds the next equal element. When a page is missing, the search asks for a few times as many elements
 * as it has passed. So all its runs together take linear time. */
static bool search_next(struct search *search, uint64_t *ret_rank)
{
    enum { AHEAD_MIN = 256, AHEAD_FACTOR = 4 };
    uint64_t count = collection_count(search->list);
    struct collection_element element;
    while (search->passed < count && search->passed < search->passed_max) {
        uint64_t rank = search->is_from_end ? count - 1 - search->passed : search->passed;
        if (!collection_element_at(search->list, rank, &element)) {
            uint64_t ahead = AHEAD_MIN + AHEAD_FACTOR * search->passed;
            uint64_t first = !search->is_from_end ? rank : rank > ahead ? rank - ahead : 0;
            (void)collection_tree_want(collection_first_tree(search->list), first, ahead);
            return false;
        }
        search->passed++;
        if (base_bytes_equal(element.name, search->wanted)) {
            *ret_rank = rank;
            return true;
        }
    }
    return false;
}

void collection_linsert(struct collection_run *run)
{
    bool is_after = collection_word_is(run, 2, "AFTER");
    uint64_t rank;
    if (!is_after && !collection_word_is(run, 2, "BEFORE"))
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    struct collection *list = run->has_failed ? NULL : collection_key(run, 1, BASE_TYPE_LIST);
    if (list == NULL)
        return;
    struct search search = {.list = list, .wanted = run->args[3], .passed_max = UINT64_MAX};
    if (!search_next(&search, &rank)) {
        collection_reply_integer(run, collection_exists(list) ? -1 : 0);
        return;
    }
    element_insert(list, rank + is_after, run->args[4]);
    collection_reply_count(run, collection_count(list));
}

void collection_lrem(struct collection_run *run)
{
    uint64_t rank, removed = 0;
    int64_t count;
    struct collection *list =
        collection_integer(run, 2, &count) ? collection_key(run, 1, BASE_TYPE_LIST) : NULL;
    if (list == NULL)
        return;
    uint64_t most = count == 0 ? UINT64_MAX : count < 0 ? 0 - (uint64_t)count : (uint64_t)count;
    struct search search = {list, run->args[3], .is_from_end = count < 0, .passed_max = UINT64_MAX};
    if (count == 0 && !collection_tree_want(collection_first_tree(list), 0, UINT64_MAX))
        return;
    /* It removes only when it has found all, so that `passed` tells how far to read ahead. */
    struct base_builder ranks = base_builder_empty(run->allocator);
    for (; removed < most && search_next(&search, &rank); removed++)
        base_put_le64(base_builder_grow(&ranks, sizeof(rank)), rank);
    for (uint64_t i = 0; i < removed && collection_goes_on(run, COLLECTION_WORK_ITEM); i++) {
        rank = base_get_le64(ranks.data + i * sizeof(rank));
        collection_elements_remove(list, search.is_from_end ? rank : rank - i, 1);
    }
    base_builder_fini(&ranks);
    collection_reply_count(run, removed);
}

struct positions {
    int64_t rank, count, passed_max; /* `count` below 0: the reply is one position. */
};

static bool positions_read(struct collection_run *run, struct positions *options)
{
    for (size_t i = 3; i < run->arg_count && !run->has_failed; i += 2) {
        bool has_next = i + 1 < run->arg_count;
        if (has_next && collection_word_is(run, i, "COUNT"))
            (void)collection_at_least(run, i + 1, 0, "ERR COUNT can't be negative",
                                      &options->count);
        else if (has_next && collection_word_is(run, i, "MAXLEN"))
            (void)collection_at_least(run, i + 1, 0, "ERR MAXLEN can't be negative",
                                      &options->passed_max);
        else if (!has_next || !collection_word_is(run, i, "RANK"))
            (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
        else if (collection_signed(run, i + 1, &options->rank) && options->rank == 0)
            (void)collection_fail(run, "ERR RANK can't be zero: use 1 to start from the first "
                                       "match, 2 from the second ... or use negative to start from "
                                       "the end of the list");
    }
    return !run->has_failed;
}

void collection_lpos(struct collection_run *run)
{
    struct positions options = {.rank = 1, .count = -1};
    struct collection *list =
        positions_read(run, &options) ? collection_key(run, 1, BASE_TYPE_LIST) : NULL;
    if (list == NULL)
        return;
    struct search search = {list, run->args[2], .is_from_end = options.rank < 0,
                            .passed_max = options.passed_max == 0 ? UINT64_MAX
                                                                  : (uint64_t)options.passed_max};
    uint64_t skipped = (uint64_t)(options.rank < 0 ? -options.rank : options.rank) - 1;
    uint64_t most = options.count < 0    ? 1
                    : options.count == 0 ? UINT64_MAX
                                         : (uint64_t)options.count;
    uint64_t rank, found = 0;
    size_t place = options.count < 0 ? 0 : collection_reply_list(run, COLLECTION_ARRAY, 0);
    for (uint64_t i = 0; found < most && search_next(&search, &rank); i++) {
        if (i >= skipped) {
            collection_reply_count(run, rank);
            found++;
        }
    }
    if (options.count >= 0)
        collection_reply_recount(run, place, found);
    else if (found == 0)
        collection_reply(run, COLLECTION_NULL);
}

/* ---- From one list to another ---- */

static void move_run(struct collection_run *run, bool is_from_end, bool is_to_end, bool blocks)
{
    struct collection *from =
        (blocks ? collection_awaited_key : collection_key)(run, 1, BASE_TYPE_LIST);
    struct collection_element element;
    if (from == NULL || !collection_exists(from)) {
        if (blocks && run->wait != NULL)
            collection_block(run);
        else
            collection_reply(run, COLLECTION_NULL);
        return;
    }
    struct collection *to = collection_key_to_fill(run, 2, BASE_TYPE_LIST);
    uint64_t rank = is_from_end ? collection_count(from) - 1 : 0;
    if (to == NULL || !collection_element_at(from, rank, &element))
        return;
    struct base_builder copy = base_builder_empty(run->allocator);
    base_builder_append(&copy, element.name);
    collection_reply_bulk(run, element.name);
    collection_elements_remove(from, rank, 1);
    element_insert(to, is_to_end ? UINT64_MAX : 0, base_builder_bytes(&copy));
    base_builder_fini(&copy);
}

static bool end_read(struct collection_run *run, size_t word, bool *ret_is_end)
{
    *ret_is_end = collection_word_is(run, word, "RIGHT");
    return *ret_is_end || collection_word_is(run, word, "LEFT") ||
           collection_fail(run, COLLECTION_SYNTAX_ERROR);
}

void collection_lmove(struct collection_run *run)
{
    bool is_from_end, is_to_end;
    if (end_read(run, 3, &is_from_end) && end_read(run, 4, &is_to_end))
        move_run(run, is_from_end, is_to_end, false /* blocks */);
}

void collection_blmove(struct collection_run *run)
{
    bool is_from_end, is_to_end;
    if (end_read(run, 3, &is_from_end) && end_read(run, 4, &is_to_end) &&
        collection_timeout(run, 5))
        move_run(run, is_from_end, is_to_end, true /* blocks */);
}

void collection_rpoplpush(struct collection_run *run)
{
    move_run(run, true /* is_from_end */, false /* is_to_end */, false /* blocks */);
}

void collection_brpoplpush(struct collection_run *run)
{
    if (collection_timeout(run, 3))
        move_run(run, true /* is_from_end */, false /* is_to_end */, true /* blocks */);
}
