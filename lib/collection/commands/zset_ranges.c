/*
 * lib/collection/commands/zset_ranges -- commands on a range of a sorted set. Each turns its bounds into
 * ranks first, so an offset or a count costs O(log n).
 */
#include "lib/collection/commands/commands_int.h"

enum by { BY_ANY, BY_RANK, BY_SCORE, BY_NAME };

struct bound {
    int64_t rank;
    double score;
    struct base_bytes name;
    bool is_open; /* The bound itself is not in the range. */
    int beyond;   /* BY_NAME: -1 for "-", which is below all names; 1 for "+". */
};

struct query {
    enum by by;
    struct bound low, high;
    bool is_reverse, has_scores, has_limit;
    int64_t offset, limit;
};

/* ---- Bounds ---- */

static bool bound_read(struct collection_run *run, enum by by, size_t word, struct bound *bound)
{
    struct base_bytes text = run->args[word];
    uint8_t first = text.size > 0 ? text.data[0] : 0;
    struct base_bytes rest = text.size > 0 ? base_bytes_of(text.data + 1, text.size - 1) : text;
    *bound = (struct bound){.name = rest, .is_open = first == '('};
    if (by == BY_RANK)
        return collection_integer(run, word, &bound->rank);
    if (by == BY_SCORE)
        return collection_score_parse(bound->is_open ? rest : text, false /* is_strict */,
                                      &bound->score) ||
               collection_fail(run, "ERR min or max is not a float");
    bound->beyond = rest.size > 0 ? 0 : first == '-' ? -1 : first == '+';
    return bound->beyond != 0 || first == '(' || first == '[' ||
           collection_fail(run, "ERR min or max not valid string range item");
}

/* Reads the two bounds from `word` on. Reversed scores and names begin with the high one. */
static bool bounds_read(struct collection_run *run, struct query *query, size_t word)
{
    bool swaps = query->is_reverse && query->by != BY_RANK;
    return bound_read(run, query->by, word + swaps, &query->low) &&
           bound_read(run, query->by, word + !swaps, &query->high);
}

/* Returns the number of members below the name. A range of names is meant for members with one score, and
 * then one search finds the rank. Redis also serves members whose names rise with their scores. So the
 * members with higher scores than the first are bisected. */
static uint64_t name_rank(struct collection *set, double first_score, struct base_bytes name)
{
    struct collection_element member;
    uint64_t rank = collection_element_rank(set, first_score, name), end = collection_count(set);
    if (!collection_element_at(set, rank, &member) || member.score == first_score)
        return rank;
    while (rank < end && collection_element_at(set, (rank + end) / 2, &member)) {
        if (base_bytes_compare(member.name, name) < 0)
            rank = (rank + end) / 2 + 1;
        else
            end = (rank + end) / 2;
    }
    return rank;
}

/* Returns the number of members below the bound, or up to it if `includes`. */
static uint64_t bound_rank(struct collection_run *run, struct collection *set, enum by by,
                           const struct bound *bound, bool includes)
{
    struct collection_element first;
    if (by == BY_SCORE)
        return includes ? collection_elements_up_to(set, bound->score)
                        : collection_element_rank(set, bound->score, base_bytes_of(NULL, 0));
    if (bound->beyond != 0 || !collection_element_at(set, 0, &first))
        return bound->beyond > 0 ? collection_count(set) : 0;
    struct base_builder name = base_builder_empty(run->allocator);
    base_builder_append(&name, bound->name);
    if (includes) /* No name lies between a name and the same with a zero byte. */
        *base_builder_grow(&name, 1) = 0;
    uint64_t rank = name_rank(set, first.score, base_builder_bytes(&name));
    base_builder_fini(&name);
    return rank;
}

static struct collection_range range_find(struct collection_run *run, struct collection *set,
                                          const struct query *query)
{
    struct collection_range range = {0};
    if (query->by == BY_RANK) {
        range = collection_range_of(query->low.rank, query->high.rank, collection_count(set));
        if (query->is_reverse)
            range.first = collection_count(set) - range.first - range.count;
    } else {
        range.first = bound_rank(run, set, query->by, &query->low, query->low.is_open);
        uint64_t end = bound_rank(run, set, query->by, &query->high, !query->high.is_open);
        /* While a page is missing the ranks are wrong, and would ask for pages that are not needed. */
        range.count = end > range.first && set->trouble == TORC_OK ? end - range.first : 0;
    }
    range.is_reverse = query->is_reverse;
    if (!query->has_limit || query->by == BY_RANK)
        return range;

    uint64_t skipped =
        (uint64_t)query->offset < range.count ? (uint64_t)query->offset : range.count;
    uint64_t rest = range.count - skipped;
    range.count = (uint64_t)query->limit < rest ? (uint64_t)query->limit : rest;
    range.first += query->is_reverse ? rest - range.count : skipped;
    return range;
}

/* ---- Counting and removing ---- */

static void bounded_run(struct collection_run *run, enum by by, bool removes)
{
    struct query query = {.by = by};
    struct collection *set =
        bounds_read(run, &query, 2) ? collection_key(run, 1, BASE_TYPE_ZSET) : NULL;
    if (set == NULL)
        return;
    struct collection_range range = range_find(run, set, &query);
    if (removes)
        collection_elements_remove(set, range.first, range.count);
    collection_reply_count(run, range.count);
}

void collection_zcount(struct collection_run *run)
{
    bounded_run(run, BY_SCORE, false /* removes */);
}

void collection_zlexcount(struct collection_run *run)
{
    bounded_run(run, BY_NAME, false /* removes */);
}

void collection_zremrangebyrank(struct collection_run *run)
{
    bounded_run(run, BY_RANK, true /* removes */);
}

void collection_zremrangebyscore(struct collection_run *run)
{
    bounded_run(run, BY_SCORE, true /* removes */);
}

void collection_zremrangebylex(struct collection_run *run)
{
    bounded_run(run, BY_NAME, true /* removes */);
}

/* ---- Listing ---- */

/* Only ZRANGE and ZRANGESTORE, which come with BY_ANY, may choose their bounds and their direction. */
static bool options_read(struct collection_run *run, struct query *query, size_t word, bool stores)
{
    bool chooses = query->by == BY_ANY;
    query->limit = -1;
    for (; word < run->arg_count && !run->has_failed; word++) {
        if (!stores && collection_word_is(run, word, "WITHSCORES")) {
            query->has_scores = true;
        } else if (word + 2 < run->arg_count && collection_word_is(run, word, "LIMIT")) {
            query->has_limit = collection_integer(run, word + 1, &query->offset) &&
                               collection_integer(run, word + 2, &query->limit);
            word += 2;
        } else if (chooses && !query->is_reverse && collection_word_is(run, word, "REV")) {
            query->is_reverse = true;
        } else if (query->by == BY_ANY && collection_word_is(run, word, "BYLEX")) {
            query->by = BY_NAME;
        } else if (query->by == BY_ANY && collection_word_is(run, word, "BYSCORE")) {
            query->by = BY_SCORE;
        } else {
            (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
        }
    }
    query->by = query->by == BY_ANY ? BY_RANK : query->by;
    if (query->limit != -1 && query->by == BY_RANK)
        (void)collection_fail(run, "ERR syntax error, LIMIT is only supported in combination with "
                                   "either BYSCORE or BYLEX");
    if (query->has_scores && query->by == BY_NAME)
        (void)collection_fail(
            run, "ERR syntax error, WITHSCORES not supported in combination with BYLEX");
    return !run->has_failed;
}

static struct collection *query_read(struct collection_run *run, struct query *query, size_t key)
{
    return options_read(run, query, key + 3, key == 2) && bounds_read(run, query, key + 1)
               ? collection_key(run, key, BASE_TYPE_ZSET)
               : NULL;
}

static void list_run(struct collection_run *run, enum by by, bool is_reverse)
{
    struct query query = {.by = by, .is_reverse = is_reverse};
    struct collection *set = query_read(run, &query, 1);
    if (set == NULL)
        return;
    unsigned shown =
        COLLECTION_NAMES | (query.has_scores ? COLLECTION_SCORES | COLLECTION_PAIRED : 0U);
    struct collection_range range = range_find(run, set, &query);
    collection_reply_elements(run, range.count, shown);
    collection_reply_range(run, set, range, shown);
}

void collection_zrange(struct collection_run *run)
{
    list_run(run, BY_ANY, false /* is_reverse */);
}

void collection_zrevrange(struct collection_run *run)
{
    list_run(run, BY_RANK, true /* is_reverse */);
}

void collection_zrangebyscore(struct collection_run *run)
{
    list_run(run, BY_SCORE, false /* is_reverse */);
}

void collection_zrevrangebyscore(struct collection_run *run)
{
    list_run(run, BY_SCORE, true /* is_reverse */);
}

void collection_zrangebylex(struct collection_run *run)
{
    list_run(run, BY_NAME, false /* is_reverse */);
}

void collection_zrevrangebylex(struct collection_run *run)
{
    list_run(run, BY_NAME, true /* is_reverse */);
}

void collection_zrangestore(struct collection_run *run)
{
    struct query query = {.by = BY_ANY};
    struct collection *set = query_read(run, &query, 2), result;
    struct collection_element member;
    if (set == NULL)
        return;
    struct collection_range range = range_find(run, set, &query);
    if (!collection_tree_want(collection_first_tree(set), range.first, range.count))
        return;
    collection_result_init(run, set, BASE_TYPE_ZSET, &result);
    for (uint64_t i = 0; i < range.count && collection_element_at(set, range.first + i, &member);
         i++)
        (void)collection_element_put(&result, member);
    collection_store(run, 1, &result);
}
