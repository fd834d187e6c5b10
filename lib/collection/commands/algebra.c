/*
 * lib/collection/commands/algebra -- intersections, unions and differences of sets and of sorted sets. The
 * result is a collection that belongs to no key, until a STORE command gives it to one.
 */
#include <math.h>

#include "lib/collection/commands/commands_int.h"

enum operation { INTERSECTION, UNION, DIFFERENCE };
enum aggregate { AGGREGATE_SUM, AGGREGATE_MIN, AGGREGATE_MAX, AGGREGATE_COUNT };
enum output { OUTPUT_ELEMENTS, OUTPUT_COUNT, OUTPUT_STORE };

struct source {
    struct collection *collection;
    double weight;
};

struct algebra {
    struct collection_run *run;
    enum operation operation;
    enum output output;
    enum base_type type;
    size_t first_key, count;
    struct source *sources;
    enum aggregate aggregate;
    bool has_scores; /* The reply has them. */
    int64_t limit;   /* 0: none. */
    struct collection result;
    uint64_t found;
};

/* ---- Sources and the result ---- */

/* COUNT is the sum of the weights. */
static double product(const struct algebra *algebra, const struct source *source, double score)
{
    return (algebra->aggregate == AGGREGATE_COUNT ? 1 : score) * source->weight;
}

static double weighted(const struct algebra *algebra, const struct source *source, double score)
{
    return isnan(product(algebra, source, score)) ? 0 : product(algebra, source, score);
}

static double aggregated(const struct algebra *algebra, double a, double b)
{
    if (algebra->aggregate == AGGREGATE_SUM || algebra->aggregate == AGGREGATE_COUNT)
        return isnan(a + b) ? 0 : a + b;
    return (algebra->aggregate == AGGREGATE_MIN ? b < a : b > a) ? b : a;
}

static void result_put(struct algebra *algebra, struct collection_element element)
{
    algebra->found++;
    if (algebra->output != OUTPUT_COUNT)
        (void)collection_element_put(&algebra->result, element);
    if (algebra->output == OUTPUT_STORE &&
        collection_size(&algebra->result) > algebra->run->reply_size_max)
        algebra->run->is_too_large = true;
}

static uint64_t size_of(const struct source *source)
{
    return collection_count(source->collection);
}

/* Asks for all elements of a source. False: a page is missing. */
static bool source_want(const struct source *source)
{
    return collection_tree_want(collection_first_tree(source->collection), 0, UINT64_MAX);
}

/* False: the source has no such rank, or the command must end. */
static bool source_get(const struct algebra *algebra, const struct source *source, uint64_t rank,
                       struct collection_element *ret_element)
{
    return collection_goes_on(algebra->run, 0) &&
           collection_element_at(source->collection, rank, ret_element);
}

/* The order of a sum changes its last digits. Redis begins with the smallest source. This is a merge sort,
 * which keeps the order of equal sizes and can pause. */
static void sources_sort(struct algebra *algebra)
{
    size_t count = algebra->count, size = count * sizeof(struct source);
    struct source *from = algebra->sources, *to = base_alloc(algebra->run->allocator, size);
    for (size_t width = 1; width < count; width *= 2) {
        for (size_t first = 0; first < count; first += 2 * width) {
            size_t middle = first + width < count ? first + width : count;
            size_t end = middle + width < count ? middle + width : count;
            for (size_t at = first, left = first, right = middle; at < end; at++) {
                bool takes_left = right == end ||
                                  (left < middle && size_of(&from[left]) <= size_of(&from[right]));
                to[at] = from[takes_left ? left++ : right++];
                (void)collection_goes_on(algebra->run, COLLECTION_WORK_ITEM);
            }
        }
        algebra->sources = to;
        to = from;
        from = algebra->sources;
    }
    base_free(algebra->run->allocator, to, size);
}

/* ---- Unions ---- */

static void union_make(struct algebra *algebra)
{
    struct collection_element element, old;
    bool is_there = true;
    sources_sort(algebra);
    for (size_t i = 0; i < algebra->count; i++)
        is_there &= source_want(&algebra->sources[i]);
    for (size_t i = 0; i < algebra->count && is_there; i++) {
        const struct source *source = &algebra->sources[i];
        for (uint64_t rank = 0; source_get(algebra, source, rank, &element); rank++) {
            element.score = weighted(algebra, source, element.score);
            if (collection_element_find(&algebra->result, element.name, &old))
                element.score = aggregated(algebra, old.score, element.score);
            result_put(algebra, element);
        }
    }
}

/* ---- Intersections ---- */

/* Looks for an element of the smallest source in the others. It goes on behind a source that lacks a page,
 * so that one run names the missing pages of all. Returns false if any does. */
static bool element_intersect(struct algebra *algebra, struct collection_element element)
{
    struct collection_element other;
    bool is_there = true;
    element.score = weighted(algebra, &algebra->sources[0], element.score);
    for (size_t i = 1; i < algebra->count && collection_goes_on(algebra->run, COLLECTION_WORK_ITEM);
         i++) {
        const struct source *source = &algebra->sources[i];
        if (collection_element_find(source->collection, element.name, &other))
            element.score =
                aggregated(algebra, element.score, product(algebra, source, other.score));
        else if (source->collection->trouble == TORC_OK)
            return is_there;
        else
            is_there = false;
    }
    if (is_there)
        result_put(algebra, element);
    return is_there;
}

/* With LIMIT it reads the smallest source in growing windows, and ends the run in the first window that
 * lacks a page. So it reads a few times what it needs, in a logarithmic number of rounds. */
static void intersection_make(struct algebra *algebra)
{
    enum { WINDOW_GROWTH = 8 };
    uint64_t limit = algebra->limit > 0 ? (uint64_t)algebra->limit : UINT64_MAX;
    struct collection_element element;
    bool is_there = true;
    sources_sort(algebra);
    const struct source *smallest = &algebra->sources[0];
    for (uint64_t rank = 0, end = limit;
         is_there && rank < size_of(smallest) && algebra->found < limit; end *= WINDOW_GROWTH) {
        end = end < size_of(smallest) ? end : size_of(smallest);
        if (!collection_tree_want(collection_first_tree(smallest->collection), rank, end - rank))
            return;
        for (; rank < end && algebra->found < limit; rank++) {
            if (!source_get(algebra, smallest, rank, &element))
                return;
            is_there &= element_intersect(algebra, element);
        }
    }
}

/* ---- Differences ---- */

/* Moves the sources that are at least as large as the first one to the front. Returns where the others begin. */
static size_t sources_split(struct algebra *algebra)
{
    struct source *sources = algebra->sources;
    size_t split = 1;
    for (size_t i = 1; i < algebra->count; i++) {
        struct source source = sources[i];
        if (size_of(&source) < size_of(&sources[0]))
            continue;
        sources[i] = sources[split];
        sources[split++] = source;
    }
    return split;
}

/* Collects the names of all sources from `split` on. */
static void excluded_collect(struct algebra *algebra, size_t split, struct collection *excluded)
{
    struct collection_element element;
    for (size_t i = split; i < algebra->count; i++) {
        for (uint64_t rank = 0; source_get(algebra, &algebra->sources[i], rank, &element); rank++)
            (void)collection_element_put(excluded,
                                         (struct collection_element){.name = element.name});
    }
}

/* A source that is smaller than the first one is read whole, and a larger one is searched for each element
 * of the first. So every source costs the smaller of the two sizes. */
static void difference_make(struct algebra *algebra)
{
    const struct source *sources = algebra->sources;
    struct collection_element element, other;
    struct collection excluded;
    size_t split = sources_split(algebra);
    bool is_there = source_want(&sources[0]);
    for (size_t i = split; i < algebra->count; i++)
        is_there &= source_want(&sources[i]);
    if (!is_there)
        return;
    collection_result_init(algebra->run, sources[0].collection, BASE_TYPE_SET, &excluded);
    excluded_collect(algebra, split, &excluded);
    for (uint64_t rank = 0; source_get(algebra, &sources[0], rank, &element); rank++) {
        bool stays = !collection_element_find(&excluded, element.name, &other);
        for (size_t i = 1; i < split && stays; i++)
            stays = !collection_element_find(sources[i].collection, element.name, &other);
        if (stays)
            result_put(algebra, element);
    }
    collection_fini(&excluded);
}

/* ---- The reply ---- */

static void result_reply(struct algebra *algebra)
{
    struct collection_run *run = algebra->run;
    struct collection_range all = {.count = collection_count(&algebra->result)};
    unsigned shown =
        COLLECTION_NAMES | (algebra->has_scores ? COLLECTION_SCORES | COLLECTION_PAIRED : 0U);
    if (algebra->output == OUTPUT_STORE) {
        collection_store(run, 1, &algebra->result);
        return;
    }
    if (algebra->output == OUTPUT_COUNT)
        collection_reply_count(run, algebra->found);
    else if (algebra->type == BASE_TYPE_SET)
        (void)collection_reply_list(run, COLLECTION_SET, all.count);
    else
        collection_reply_elements(run, all.count, shown);
    collection_reply_range(run, &algebra->result, all, shown);
    collection_fini(&algebra->result);
}

/* ---- The words ---- */

static bool sources_open(struct algebra *algebra)
{
    struct collection_run *run = algebra->run;
    for (size_t i = 0; i < algebra->count; i++) {
        struct collection *source = run->open(run->context, run->args[algebra->first_key + i]);
        algebra->sources[i] = (struct source){source, 1};
        if (collection_exists(source) && source->head.type != BASE_TYPE_SET &&
            source->head.type != algebra->type)
            return collection_fail_type(run);
    }
    return true;
}

static bool weights_read(struct algebra *algebra, size_t word)
{
    for (size_t i = 0; i < algebra->count; i++) {
        if (!collection_score_parse(algebra->run->args[word + i], true /* is_strict */,
                                    &algebra->sources[i].weight))
            return collection_fail(algebra->run, "ERR weight value is not a float");
    }
    return true;
}

static bool aggregate_read(struct algebra *algebra, size_t word)
{
    struct collection_run *run = algebra->run;
    algebra->aggregate = collection_word_is(run, word, "MIN")     ? AGGREGATE_MIN
                         : collection_word_is(run, word, "MAX")   ? AGGREGATE_MAX
                         : collection_word_is(run, word, "COUNT") ? AGGREGATE_COUNT
                                                                  : AGGREGATE_SUM;
    return algebra->aggregate != AGGREGATE_SUM || collection_word_is(run, word, "SUM") ||
           collection_fail(run, COLLECTION_SYNTAX_ERROR);
}

static bool options_read(struct algebra *algebra)
{
    struct collection_run *run = algebra->run;
    bool weighs = algebra->operation != DIFFERENCE && algebra->output != OUTPUT_COUNT;
    for (size_t i = algebra->first_key + algebra->count; i < run->arg_count && !run->has_failed;
         i++) {
        size_t rest = run->arg_count - i - 1;
        if (weighs && rest >= algebra->count && collection_word_is(run, i, "WEIGHTS")) {
            (void)weights_read(algebra, i + 1);
            i += algebra->count;
        } else if (weighs && rest > 0 && collection_word_is(run, i, "AGGREGATE")) {
            (void)aggregate_read(algebra, ++i);
        } else if (algebra->output == OUTPUT_ELEMENTS && collection_word_is(run, i, "WITHSCORES")) {
            algebra->has_scores = true;
        } else if (algebra->output == OUTPUT_COUNT && rest > 0 &&
                   collection_word_is(run, i, "LIMIT")) {
            (void)collection_at_least(run, ++i, 0, "ERR LIMIT can't be negative", &algebra->limit);
        } else {
            (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
        }
    }
    return !run->has_failed;
}

/* SINTERCARD checks its options before its keys, and the commands on sorted sets after them. */
static void algebra_run(struct algebra *algebra)
{
    const struct base_allocator *allocator = algebra->run->allocator;
    algebra->sources = base_alloc(allocator, algebra->count * sizeof(struct source));
    if (algebra->type == BASE_TYPE_SET ? options_read(algebra) && sources_open(algebra)
                                       : sources_open(algebra) && options_read(algebra)) {
        collection_result_init(algebra->run, algebra->sources[0].collection, algebra->type,
                               &algebra->result);
        if (algebra->operation == UNION)
            union_make(algebra);
        else if (algebra->operation == INTERSECTION)
            intersection_make(algebra);
        else
            difference_make(algebra);
        result_reply(algebra);
    }
    base_free(allocator, algebra->sources, algebra->count * sizeof(struct source));
}

/* ---- Sets ---- */

static void sets_run(struct collection_run *run, enum operation operation, enum output output)
{
    size_t first_key = output == OUTPUT_STORE ? 2 : 1;
    algebra_run(&(struct algebra){run, operation, output, BASE_TYPE_SET, first_key,
                                  .count = run->arg_count - first_key});
}

void collection_sinter(struct collection_run *run)
{
    sets_run(run, INTERSECTION, OUTPUT_ELEMENTS);
}

void collection_sunion(struct collection_run *run)
{
    sets_run(run, UNION, OUTPUT_ELEMENTS);
}

void collection_sdiff(struct collection_run *run)
{
    sets_run(run, DIFFERENCE, OUTPUT_ELEMENTS);
}

void collection_sinterstore(struct collection_run *run)
{
    sets_run(run, INTERSECTION, OUTPUT_STORE);
}

void collection_sunionstore(struct collection_run *run)
{
    sets_run(run, UNION, OUTPUT_STORE);
}

void collection_sdiffstore(struct collection_run *run)
{
    sets_run(run, DIFFERENCE, OUTPUT_STORE);
}

void collection_sintercard(struct collection_run *run)
{
    int64_t count;
    if (!collection_at_least(run, 1, 1, "ERR numkeys should be greater than 0", &count))
        return;
    if ((uint64_t)count > run->arg_count - 2)
        (void)collection_fail(run, "ERR Number of keys can't be greater than number of args");
    else
        algebra_run(&(struct algebra){run, INTERSECTION, OUTPUT_COUNT, BASE_TYPE_SET,
                                      .first_key = 2, .count = (size_t)count});
}

/* ---- Sorted sets ---- */

static void sorted_run(struct collection_run *run, const char *name, enum operation operation,
                       enum output output)
{
    size_t first_key = output == OUTPUT_STORE ? 3 : 2;
    int64_t count;
    if (!collection_integer(run, first_key - 1, &count))
        return;
    if (count < 1)
        (void)collection_fail_with(run, "ERR at least 1 input key is needed for '%' command",
                                   base_bytes_text(name), base_bytes_of(NULL, 0));
    else if ((uint64_t)count > run->arg_count - first_key)
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    else
        algebra_run(&(struct algebra){run, operation, output, BASE_TYPE_ZSET, first_key,
                                      .count = (size_t)count});
}

void collection_zinter(struct collection_run *run)
{
    sorted_run(run, "zinter", INTERSECTION, OUTPUT_ELEMENTS);
}

void collection_zunion(struct collection_run *run)
{
    sorted_run(run, "zunion", UNION, OUTPUT_ELEMENTS);
}

void collection_zdiff(struct collection_run *run)
{
    sorted_run(run, "zdiff", DIFFERENCE, OUTPUT_ELEMENTS);
}

void collection_zintercard(struct collection_run *run)
{
    sorted_run(run, "zintercard", INTERSECTION, OUTPUT_COUNT);
}

void collection_zinterstore(struct collection_run *run)
{
    sorted_run(run, "zinterstore", INTERSECTION, OUTPUT_STORE);
}

void collection_zunionstore(struct collection_run *run)
{
    sorted_run(run, "zunionstore", UNION, OUTPUT_STORE);
}

void collection_zdiffstore(struct collection_run *run)
{
    sorted_run(run, "zdiffstore", DIFFERENCE, OUTPUT_STORE);
}
