/*
 * lib/collection/commands/sort -- SORT and SORT_RO. Patterns name further keys, which may be in any shard.
 */
#include <string.h>

#include "lib/collection/commands/commands_int.h"

#include "lib/wire/replies.h"

struct sort {
    struct collection_run *run;
    bool is_descending, is_alphabetic, is_unsorted;
    int64_t offset, limit;
    size_t by, target;        /* Words. 0: none. */
    struct base_builder gets; /* The words of the patterns, u32 each. */
    struct base_builder name; /* The key that a pattern names. */
};

/* It is packed, since there may be millions. */
struct entry {
    const uint8_t *element;
    union {
        const uint8_t *weight; /* With ALPHA. */
        double score;
    };
    uint32_t element_size, weight_size, rank;
    bool has_weight;
};

static struct base_bytes element_of(const struct entry *entry)
{
    return base_bytes_of(entry->element, entry->element_size);
}

/* ---- Patterns ---- */

/* Gets the string, or the field behind "->", of the key that the pattern names for this element. */
static bool pattern_find(struct sort *sort, struct base_bytes pattern, struct base_bytes element,
                         struct base_bytes *ret_value)
{
    const uint8_t *star = pattern.size == 0 ? NULL : memchr(pattern.data, '*', pattern.size);
    struct collection_element field;
    if (pattern.size == 1 && pattern.data[0] == '#') {
        *ret_value = element;
        return true;
    }
    if (!collection_goes_on(sort->run, COLLECTION_WORK_PAGE + pattern.size + element.size) ||
        star == NULL)
        return false;
    const uint8_t *end = pattern.data + pattern.size, *arrow = star + 1;
    while (end - arrow >= 2 && (arrow[0] != '-' || arrow[1] != '>'))
        arrow++;
    arrow = end - arrow > 2 ? arrow : end;

    sort->name.size = 0;
    base_builder_append(&sort->name, base_bytes_of(pattern.data, (size_t)(star - pattern.data)));
    base_builder_append(&sort->name, element);
    base_builder_append(&sort->name, base_bytes_of(star + 1, (size_t)(arrow - star - 1)));
    struct collection *key = sort->run->open(sort->run->context, base_builder_bytes(&sort->name));
    if (arrow == end) {
        if (key->head.type == BASE_TYPE_LONG_STRING)
            return collection_fail(sort->run, WIRE_REPLY(LONG_STRING));
        *ret_value = key->string;
        return key->head.type == BASE_TYPE_STRING;
    }
    if (key->head.type != BASE_TYPE_HASH ||
        !collection_live_element_find(key, base_bytes_of(arrow + 2, (size_t)(end - arrow - 2)),
                                      &field))
        return false;
    *ret_value = field.value;
    return true;
}

/* ---- The order ---- */

/* With ALPHA, entries without a weight come first, and the ranks keep the order the same for any pivots. */
static bool is_before(const struct sort *sort, const struct entry *a, const struct entry *b)
{
    if (!sort->is_alphabetic)
        return a->score != b->score ? a->score < b->score
                                    : base_bytes_compare(element_of(a), element_of(b)) < 0;
    int order = a->has_weight != b->has_weight
                    ? a->has_weight - b->has_weight
                    : base_bytes_compare(base_bytes_of(a->weight, a->weight_size),
                                         base_bytes_of(b->weight, b->weight_size));
    return order != 0 ? order < 0 : a->rank < b->rank;
}

static void entries_swap(struct entry *a, struct entry *b)
{
    struct entry entry = *a;
    *a = *b;
    *b = entry;
}

/* Hoare's partition of two or more entries. Returns where the second part begins. Neither part is empty,
 * unless the command is stopped. */
static uint64_t entries_split(struct sort *sort, struct entry *entries, uint64_t first,
                              uint64_t end)
{
    entries_swap(&entries[first], &entries[base_prng_range(&sort->run->prng, first, end - 1)]);
    const struct entry pivot = entries[first];
    uint64_t work = COLLECTION_WORK_ITEM + ((uint64_t)pivot.element_size + pivot.weight_size) / 8;
    for (uint64_t low = first, high = end - 1;; low++, high--) {
        while (collection_goes_on(sort->run, work) && is_before(sort, &entries[low], &pivot))
            low++;
        while (collection_goes_on(sort->run, work) && is_before(sort, &pivot, &entries[high]))
            high--;
        if (low >= high || sort->run->is_too_large)
            return high + 1;
        entries_swap(&entries[low], &entries[high]);
    }
}

/* Quicksort. Unlike qsort it can pause, needs no second array, and skips the parts that LIMIT leaves out. */
/* NOLINTNEXTLINE(misc-no-recursion): each call takes at most half of the entries. */
static void entries_sort(struct sort *sort, struct entry *entries, uint64_t first, uint64_t end,
                         struct collection_range shown)
{
    while (end - first > 1 && end > shown.first && first < shown.first + shown.count &&
           !sort->run->is_too_large) {
        uint64_t middle = entries_split(sort, entries, first, end);
        if (middle - first < end - middle) {
            entries_sort(sort, entries, first, middle, shown);
            first = middle;
        } else {
            entries_sort(sort, entries, middle, end, shown);
            end = middle;
        }
    }
}

/* Returns false if a weight is no number. It goes on, so that one run names all missing keys. */
static bool weights_find(struct sort *sort, struct entry *entries, uint64_t count)
{
    bool are_numbers = true;
    for (struct entry *entry = entries;
         entry < entries + count && collection_goes_on(sort->run, COLLECTION_WORK_ITEM); entry++) {
        struct base_bytes weight = element_of(entry);
        entry->has_weight =
            sort->by == 0 || pattern_find(sort, sort->run->args[sort->by], weight, &weight);
        if (entry->has_weight && sort->is_alphabetic) {
            entry->weight = weight.data;
            entry->weight_size = (uint32_t)weight.size;
        } else if (entry->has_weight &&
                   collection_goes_on(sort->run, COLLECTION_WORK_NUMBER + weight.size)) {
            are_numbers &= collection_score_parse(weight, false /* is_strict */, &entry->score);
        }
    }
    return are_numbers;
}

/* ---- The words ---- */

static bool pattern_is_allowed(struct sort *sort, const char *option)
{
    return !sort->run->hides_keys ||
           collection_fail_with(sort->run,
                                "ERR % option of SORT denied due to insufficient ACL permissions.",
                                base_bytes_text(option), base_bytes_of(NULL, 0));
}

static bool options_read(struct sort *sort, bool may_store)
{
    struct collection_run *run = sort->run;
    for (size_t i = 2; i < run->arg_count && !run->has_failed; i++) {
        size_t rest = run->arg_count - i - 1;
        if (collection_word_is(run, i, "ASC") || collection_word_is(run, i, "DESC")) {
            sort->is_descending = collection_word_is(run, i, "DESC");
        } else if (collection_word_is(run, i, "ALPHA")) {
            sort->is_alphabetic = true;
        } else if (rest >= 2 && collection_word_is(run, i, "LIMIT")) {
            (void)(collection_integer(run, i + 1, &sort->offset) &&
                   collection_integer(run, i + 2, &sort->limit));
            i += 2;
        } else if (rest >= 1 && may_store && collection_word_is(run, i, "STORE")) {
            sort->target = ++i;
        } else if (rest >= 1 && collection_word_is(run, i, "BY")) {
            struct base_bytes pattern = run->args[sort->by = ++i];
            if (pattern.size == 0 || memchr(pattern.data, '*', pattern.size) == NULL)
                sort->is_unsorted = true;
            else
                (void)pattern_is_allowed(sort, "BY");
        } else if (rest >= 1 && collection_word_is(run, i, "GET")) {
            base_put_le32(base_builder_grow(&sort->gets, sizeof(uint32_t)), (uint32_t)++i);
            (void)pattern_is_allowed(sort, "GET");
        } else {
            (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
        }
    }
    return !run->has_failed;
}

/* ---- The result ---- */

/* Adds a value to the reply, or to the list that will be stored. NULL: there is none. */
static void value_add(struct sort *sort, struct collection *list, const struct base_bytes *value)
{
    struct collection_element element = {.name = value != NULL ? *value : base_bytes_of(NULL, 0)};
    if (sort->target == 0 && value == NULL)
        collection_reply(sort->run, COLLECTION_NULL);
    else if (sort->target == 0)
        collection_reply_bulk(sort->run, *value);
    else if (list->roots[0].page.total_size + element.name.size > sort->run->reply_size_max)
        sort->run->is_too_large = true;
    else
        (void)collection_element_put(list, element);
}

static void result_make(struct sort *sort, const struct collection *source,
                        const struct entry *entries, struct collection_range range)
{
    struct collection_run *run = sort->run;
    size_t get_count = sort->gets.size / sizeof(uint32_t);
    struct collection list;
    struct base_bytes value;
    collection_result_init(run, source, BASE_TYPE_LIST, &list);
    if (sort->target == 0)
        collection_reply_elements(run, range.count * (get_count > 0 ? get_count : 1), 0);
    for (uint64_t i = 0; i < range.count && collection_goes_on(run, COLLECTION_WORK_PAGE); i++) {
        struct base_bytes element = element_of(&entries[collection_range_rank(range, i)]);
        if (get_count == 0)
            value_add(sort, &list, &element);
        for (size_t k = 0; k < get_count; k++) {
            struct base_bytes pattern = run->args[base_get_le32(sort->gets.data + 4 * k)];
            value_add(sort, &list, pattern_find(sort, pattern, element, &value) ? &value : NULL);
        }
    }
    if (sort->target != 0)
        collection_store(run, sort->target, &list);
    else
        collection_fini(&list);
}

/* The part of the ascending order that LIMIT and DESC choose. */
static struct collection_range range_of(const struct sort *sort, uint64_t count)
{
    uint64_t skipped = sort->offset < 0                 ? 0
                       : (uint64_t)sort->offset < count ? (uint64_t)sort->offset
                                                        : count;
    uint64_t rest = count - skipped;
    uint64_t taken = (uint64_t)sort->limit < rest ? (uint64_t)sort->limit : rest;
    return (struct collection_range){sort->is_descending ? rest - taken : skipped, taken,
                                     sort->is_descending};
}

static void source_sort(struct sort *sort, struct collection *source)
{
    struct collection_run *run = sort->run;
    struct collection_element element;
    if (sort->is_unsorted && source->head.type == BASE_TYPE_SET &&
        (sort->target != 0 || run->is_in_script)) {
        sort->is_unsorted = false; /* As in Redis, what is stored must not depend on hashes. */
        sort->is_alphabetic = true;
        sort->by = 0;
    }
    sort->is_descending &= !sort->is_unsorted || source->head.type != BASE_TYPE_SET;
    struct collection_range range = range_of(sort, collection_count(source));
    struct collection_range read =
        sort->is_unsorted ? range : (struct collection_range){.count = collection_count(source)};
    size_t size = (size_t)(read.count + 1) * sizeof(struct entry);
    run->is_too_large |= size / 2 > run->reply_size_max; /* Entries can be far larger than pages. */
    if (run->is_too_large ||
        !collection_tree_want(collection_first_tree(source), read.first, read.count))
        return;

    struct entry *entries = base_alloc(run->allocator, size);
    uint32_t count = 0;
    for (; count < read.count && collection_element_at(source, read.first + count, &element);
         count++)
        entries[count] = (struct entry){.element = element.name.data,
                                        .element_size = (uint32_t)element.name.size,
                                        .rank = sort->is_descending ? ~count : count};
    range.first -= read.first;
    if (!sort->is_unsorted && !weights_find(sort, entries, count))
        (void)collection_fail(run, "ERR One or more scores can't be converted into double");
    else if (!sort->is_unsorted)
        entries_sort(sort, entries, 0, count, range);
    if (!run->has_failed && count == read.count)
        result_make(sort, source, entries, range);
    base_free(run->allocator, entries, size);
}

static void sort_run(struct collection_run *run, bool may_store)
{
    struct sort sort = {.run = run,
                        .limit = -1,
                        .gets = base_builder_empty(run->allocator),
                        .name = base_builder_empty(run->allocator)};
    if (options_read(&sort, may_store)) {
        struct collection *source = run->open(run->context, run->args[1]);
        enum base_type type = base_type_shown(source->head.type);
        if (type == BASE_TYPE_STRING || type == BASE_TYPE_HASH || type == BASE_TYPE_STREAM)
            (void)collection_fail_type(run);
        else
            source_sort(&sort, source);
    }
    base_builder_fini(&sort.gets);
    base_builder_fini(&sort.name);
}

void collection_sort(struct collection_run *run)
{
    sort_run(run, true /* may_store */);
}

void collection_sort_ro(struct collection_run *run)
{
    sort_run(run, false /* may_store */);
}
