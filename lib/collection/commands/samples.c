/*
 * lib/collection/commands/samples -- commands that show a part of a hash, set or sorted set: the elements of
 * one step of a scan, or elements that are drawn at random.
 */
#include <string.h>

#include "lib/base/glob.h"
#include "lib/collection/commands/commands_int.h"

enum {
    DRAWS_PER_HIT = 16, /* If fewer draws would hit a field that has not expired, all are listed. */
    TRIAL_DRAWS_MAX = 16 << 10,
};

/* ---- Random elements ---- */

/* The ranks that were drawn. A table grows in one piece, so a large sample has a bit for each element. */
struct ranks {
    struct base_hash_table table;
    struct base_builder bits;
};

static struct ranks ranks_make(struct collection_run *run, uint64_t count, uint64_t total)
{
    enum { BITS_PER_RANK_MAX = 256, STEP_SIZE = 512 };
    struct ranks ranks = {base_hash_table_empty(run->allocator),
                          base_builder_empty(run->allocator)};
    while (count > STEP_SIZE && total / BITS_PER_RANK_MAX <= count &&
           ranks.bits.size <= total / 8 && collection_goes_on(run, STEP_SIZE))
        memset(base_builder_grow(&ranks.bits, STEP_SIZE), 0, STEP_SIZE);
    return ranks;
}

/* False: the rank was drawn already. */
static bool rank_add(struct ranks *ranks, uint64_t rank)
{
    if (ranks->bits.size > 0) {
        bool is_new = (ranks->bits.data[rank / 8] >> rank % 8 & 1) == 0;
        ranks->bits.data[rank / 8] |= (uint8_t)(1 << rank % 8);
        return is_new;
    }
    uint64_t hash = rank * UINT64_C(0x9e3779b97f4a7c15) >> 16;
    struct base_hash_search search = base_hash_table_search(&ranks->table, hash);
    while (base_hash_search_next(&search)) {
        if (search.item.number == rank)
            return false;
    }
    base_hash_table_add(&ranks->table, hash, base_hash_number(rank));
    return true;
}

/* A seed gives about the same place in the set, however many members have gone meanwhile. So a router can fetch
 * the pages of a script's next pops. A shard must keep drawing as its other replicas do, and runs no scripts. */
static uint64_t rank_by_share(struct collection_run *run, uint64_t count)
{
    __extension__ unsigned __int128 product = base_prng_next(&run->prng);
    return (uint64_t)(product * count >> 64);
}

/* A run that lacks pages draws on to name them, and is repeated for each level of the tree. Millions of draws
 * would so use up the deadline. They hit nearly all pages anyway, so they begin only once all pages are there.
 * No shard pops so many elements. */
static bool needs_all_pages(struct collection *collection, uint64_t count)
{
    enum { COUNT_MIN = 64 << 10, DRAWS_PER_PAGE = 4 };
    return count >= COUNT_MIN &&
           count / DRAWS_PER_PAGE >= collection_size(collection) / collection->head.page_size;
}

/* False: the sample is too large, or must wait for pages. */
static bool sample_may_begin(struct collection_run *run, struct collection *collection,
                             uint64_t count)
{
    run->is_too_large |= count > run->reply_size_max / (1 + COLLECTION_WORD_HEAD_SIZE);
    return !run->is_too_large &&
           (!needs_all_pages(collection, count) ||
            collection_tree_want(collection_first_tree(collection), 0, UINT64_MAX));
}

/* Floyd's algorithm draws once for each element, however many of all are wanted. */
void collection_reply_sample(struct collection_run *run, struct collection *collection,
                             uint64_t count, unsigned shown, bool removes)
{
    struct base_builder names = base_builder_empty(run->allocator);
    uint64_t total = collection_count(collection);
    struct collection_element element;
    struct base_bytes name;
    if (!sample_may_begin(run, collection, count))
        return;
    struct ranks ranks = ranks_make(run, count, total);
    for (uint64_t last = total - count;
         last < total && !run->is_too_large &&
         (collection->trouble == TORC_OK || collection->trouble == TORC_IO);
         last++) {
        uint64_t rank = removes && run->is_in_script ? rank_by_share(run, last + 1)
                                                     : base_prng_range(&run->prng, 0, last);
        if (!rank_add(&ranks, rank))
            (void)rank_add(&ranks, rank = last);
        if (!collection_element_at(collection, rank, &element))
            continue;
        collection_reply_element(run, element, shown);
        if (removes)
            collection_word_append(&names, element.name);
    }
    for (size_t at = 0; collection_pace_spend(run->pace, COLLECTION_WORK_ITEM) &&
                        collection_word_next(base_builder_bytes(&names), &at, &name);)
        (void)collection_element_remove(collection, name);
    base_builder_fini(&names);
    base_hash_table_fini(&ranks.table);
    base_builder_fini(&ranks.bits);
}

/* The elements may repeat. */
static void draws_reply(struct collection_run *run, struct collection *collection, uint64_t count,
                        unsigned shown)
{
    struct collection_element element;
    if (!sample_may_begin(run, collection, count))
        return;
    for (uint64_t i = 0; i < count && collection_goes_on(run, COLLECTION_WORK_ITEM); i++) {
        uint64_t rank = base_prng_range(&run->prng, 0, collection_count(collection) - 1);
        if (collection_element_at(collection, rank, &element))
            collection_reply_element(run, element, shown);
    }
}

/* ---- Random fields of a hash that has expired ones ---- */

/* Draws until it has enough fields that have not expired. A draw that lacks a page counts as a small part of a hit.
 * So one run names all pages that the next one will probably need. */
static void live_draws_reply(struct collection_run *run, struct collection *hash, uint64_t count,
                             bool repeats, unsigned shown)
{
    uint64_t total = collection_count(hash), draws_max = DRAWS_PER_HIT * (count + DRAWS_PER_HIT);
    struct ranks ranks = ranks_make(run, repeats ? 0 : count, total);
    struct collection_element field;
    for (uint64_t draws = 0; count > 0 && collection_goes_on(run, COLLECTION_WORK_ITEM); draws++) {
        uint64_t rank = base_prng_range(&run->prng, 0, total - 1);
        if (collection_element_at(hash, rank, &field) &&
            !collection_field_has_expired(hash, field.name) && hash->trouble == TORC_OK &&
            (repeats || rank_add(&ranks, rank))) {
            collection_reply_element(run, field, shown);
            count--;
        }
        /* Chance cannot explain so many misses, so the two trees disagree. */
        if (hash->trouble == TORC_OK && draws > DRAWS_PER_HIT * draws_max)
            collection_trouble(hash, TORC_DAMAGED);
        if ((hash->trouble != TORC_OK && draws > draws_max / 4) ||
            (run->is_trial && draws > TRIAL_DRAWS_MAX))
            break;
    }
    base_hash_table_fini(&ranks.table);
    base_builder_fini(&ranks.bits);
}

/* Lists the ranks of all fields that have not expired, and draws from those. */
static void live_ranks_reply(struct collection_run *run, struct collection *hash, uint64_t count,
                             bool repeats, unsigned shown)
{
    struct base_builder ranks = base_builder_empty(run->allocator);
    struct collection_element field;
    uint8_t bytes[sizeof(uint32_t)];
    bool is_there = collection_fields_want(hash);
    for (uint64_t i = 0; is_there && collection_element_at(hash, i, &field); i++) {
        base_put_le32(bytes, (uint32_t)i);
        if (!collection_field_has_expired(hash, field.name))
            collection_pace_append(run->pace, &ranks, base_bytes_of(bytes, sizeof(bytes)));
    }
    uint64_t left = ranks.size / sizeof(bytes);
    for (; count > 0 && left > 0 && collection_goes_on(run, COLLECTION_WORK_ITEM); count--) {
        uint8_t *drawn = ranks.data + sizeof(bytes) * base_prng_range(&run->prng, 0, left - 1);
        if (collection_element_at(hash, base_get_le32(drawn), &field))
            collection_reply_element(run, field, shown);
        if (!repeats)
            memmove(drawn, ranks.data + sizeof(bytes) * --left, sizeof(bytes));
    }
    base_builder_fini(&ranks);
}

static void live_sample_reply(struct collection_run *run, struct collection *hash, uint64_t count,
                              uint64_t live, bool repeats, unsigned shown)
{
    run->is_too_large |= count > run->reply_size_max / (1 + COLLECTION_WORD_HEAD_SIZE);
    if (!run->is_too_large && needs_all_pages(hash, count) && !collection_fields_want(hash))
        return;
    if (!repeats && count == live)
        collection_reply_live(run, hash, shown);
    else if ((live - (repeats ? 0 : count)) * DRAWS_PER_HIT >= collection_count(hash))
        live_draws_reply(run, hash, count, repeats, shown);
    else
        live_ranks_reply(run, hash, count, repeats, shown);
}

/* ---- The commands ---- */

/* `option` asks for the pairs that `paired` describes. NULL: there is none. */
static void random_run(struct collection_run *run, enum base_type type, const char *option,
                       unsigned paired)
{
    int64_t count = 1;
    unsigned shown = COLLECTION_NAMES;
    if (option == NULL && run->arg_count > 3)
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    if (run->has_failed || (run->arg_count > 2 && !collection_signed(run, 2, &count)))
        return;
    if (run->arg_count > 4 || (run->arg_count == 4 && !collection_word_is(run, 3, option)))
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    else if (run->arg_count == 4 && (count < -(INT64_MAX / 2) || count > INT64_MAX / 2))
        (void)collection_fail(run, "ERR value is out of range");
    else if (run->arg_count == 4)
        shown |= paired | COLLECTION_PAIRED;
    struct collection *collection = run->has_failed ? NULL : collection_key(run, 1, type);
    if (collection == NULL)
        return;

    uint64_t expired = collection_is_timed(collection) ? collection_fields_expired(collection) : 0;
    uint64_t total = collection_count(collection) - expired;
    uint64_t wanted = (uint64_t)(count < 0 ? -count : count);
    if (total == 0 || (count > 0 && wanted > total))
        wanted = total;
    if (run->arg_count > 2)
        collection_reply_elements(run, wanted, shown);
    else if (total == 0)
        collection_reply(run, COLLECTION_NULL);
    if (expired > 0 && wanted > 0)
        live_sample_reply(run, collection, wanted, total, count < 0 /* repeats */, shown);
    else if (count < 0)
        draws_reply(run, collection, wanted, shown);
    else if (wanted == total)
        collection_reply_range(run, collection, (struct collection_range){.count = total}, shown);
    else
        collection_reply_sample(run, collection, wanted, shown, false /* removes */);
}

void collection_hrandfield(struct collection_run *run)
{
    random_run(run, BASE_TYPE_HASH, "WITHVALUES", COLLECTION_VALUES);
}

void collection_srandmember(struct collection_run *run)
{
    random_run(run, BASE_TYPE_SET, NULL, 0);
}

void collection_zrandmember(struct collection_run *run)
{
    random_run(run, BASE_TYPE_ZSET, "WITHSCORES", COLLECTION_SCORES);
}

/* ---- Scans ---- */

struct scan {
    struct collection_run *run;
    struct collection *timed; /* Not NULL: a hash that has expired fields. */
    enum base_type type;
    const struct base_bytes *pattern; /* NULL: all match. */
    int64_t count;
    bool shows_only_names;
    uint64_t replied;
};

static bool match_goes_on(void *run, size_t size)
{
    return collection_goes_on(run, 4 * (uint64_t)size);
}

static bool scan_matches(const struct scan *scan, struct base_bytes name)
{
    return scan->pattern == NULL ||
           (collection_goes_on(scan->run, scan->pattern->size + name.size) &&
            base_glob_match_with_progress(*scan->pattern, name, match_goes_on, scan->run));
}

static void scan_take(void *context, struct collection_element element)
{
    struct scan *scan = context;
    if ((scan->timed != NULL && collection_field_has_expired(scan->timed, element.name)) ||
        scan->run->is_trial || !scan_matches(scan, element.name))
        return;
    collection_reply_bulk(scan->run, element.name);
    scan->replied += scan->shows_only_names ? 1 : 2;
    if (scan->shows_only_names)
        return;
    if (scan->type == BASE_TYPE_HASH)
        collection_reply_bulk(scan->run, element.value);
    if (scan->type == BASE_TYPE_ZSET)
        collection_reply_part(scan->run, (struct collection_part){.kind = COLLECTION_SCORE_TEXT,
                                                                  .score = element.score});
}

static bool scan_options_read(struct scan *scan)
{
    struct collection_run *run = scan->run;
    for (size_t i = 3; i < run->arg_count; i++) {
        bool has_next = i + 1 < run->arg_count;
        if (collection_word_is(run, i, "NOVALUES")) {
            if (scan->type != BASE_TYPE_HASH)
                return collection_fail(run, "ERR NOVALUES option can only be used in HSCAN");
            scan->shows_only_names = true;
        } else if (scan->type == BASE_TYPE_ZSET && collection_word_is(run, i, "NOSCORES")) {
            scan->shows_only_names = true;
        } else if (has_next && collection_word_is(run, i, "MATCH")) {
            bool takes_all = base_bytes_equal(run->args[++i], base_bytes_text("*"));
            scan->pattern = takes_all ? NULL : &run->args[i];
        } else if (!has_next || !collection_word_is(run, i, "COUNT") ||
                   !collection_integer(run, ++i, &scan->count) || scan->count < 1) {
            return collection_fail(run, COLLECTION_SYNTAX_ERROR);
        }
    }
    return true;
}

/* Redis reads a cursor with strtoul, which takes a sign, and an empty text for 0. */
static bool cursor_read(struct base_bytes text, uint64_t *ret_cursor)
{
    bool has_sign = text.size > 1 && (text.data[0] == '-' || text.data[0] == '+');
    *ret_cursor = 0;
    if (text.size == 0)
        return true;
    if (!base_number_read_unsigned(base_bytes_of(text.data + has_sign, text.size - has_sign),
                                   ret_cursor))
        return false;
    *ret_cursor = text.data[0] == '-' ? 0 - *ret_cursor : *ret_cursor;
    return true;
}

static void scan_run(struct collection_run *run, enum base_type type)
{
    struct scan scan = {
        .run = run, .type = type, .count = 10, .shows_only_names = type == BASE_TYPE_SET};
    char text[BASE_NUMBER_SIZE_MAX];
    uint64_t cursor;
    if (!cursor_read(run->args[2], &cursor)) {
        (void)collection_fail(run, "ERR invalid cursor");
        return;
    }
    struct collection *collection = collection_key(run, 1, type);
    if (collection == NULL || (collection_exists(collection) && !scan_options_read(&scan)))
        return;
    if (collection_is_timed(collection) && collection_fields_expired(collection) > 0)
        scan.timed = collection;

    /* The reply begins with the cursor, which is known last. So the elements wait in a buffer. */
    struct base_builder *reply = run->reply, elements = base_builder_empty(run->allocator);
    run->reply = &elements;
    cursor = collection_elements_scan(collection, cursor, (uint64_t)scan.count, scan_take, &scan);
    run->reply = reply;
    (void)collection_reply_list(run, COLLECTION_ARRAY, 2);
    collection_reply_bulk(run, base_bytes_of(text, base_number_write((int64_t)cursor, text)));
    (void)collection_reply_list(run, COLLECTION_ARRAY, scan.replied);
    collection_pace_append(run->pace, reply, base_builder_bytes(&elements));
    base_builder_fini(&elements);
}

void collection_hscan(struct collection_run *run)
{
    scan_run(run, BASE_TYPE_HASH);
}

void collection_sscan(struct collection_run *run)
{
    scan_run(run, BASE_TYPE_SET);
}

void collection_zscan(struct collection_run *run)
{
    scan_run(run, BASE_TYPE_ZSET);
}
