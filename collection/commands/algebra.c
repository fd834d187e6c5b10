/*
 * collection/commands/algebra -- intersections, unions and differences of sets and of sorted sets. The
 * result is a collection that belongs to no key, until a STORE command gives it to one.
 */
#include <math.h>

#include "collection/commands/commands_int.h"

enum operation { INTERSECTION, UNION, DIFFERENCE };
enum aggregate { AGGREGATE_SUM, AGGREGATE_MIN, AGGREGATE_MAX };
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

/* ---- The result ---- */

static double weighted(const struct source *source, double score)
{
    return isnan(score * source->weight) ? 0 : score * source->weight;
}

static double aggregated(const struct algebra *algebra, double a, double b)
{
    if (algebra->aggregate == AGGREGATE_SUM)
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

/* Looks at an element of the first source. It asks all other sources, even when the answer is known, so
 * that one run names the missing pages of all. */
static void element_filter(struct algebra *algebra, struct collection_element element)
{
    struct collection_element other;
    size_t count = 0;
    element.score = weighted(&algebra->sources[0], element.score);
    for (size_t i = 1; i < algebra->count; i++) {
        const struct source *source = &algebra->sources[i];
        if (!collection_element_find(source->collection, element.name, &other))
            continue;
        count++;
        element.score = aggregated(algebra, element.score, other.score * source->weight);
    }
    if (count == (algebra->operation == INTERSECTION ? algebra->count - 1 : 0))
        result_put(algebra, element);
}

static void element_unite(struct algebra *algebra, const struct source *source,
                          struct collection_element element)
{
    struct collection_element old;
    element.score = weighted(source, element.score);
    if (collection_element_find(&algebra->result, element.name, &old))
        element.score = aggregated(algebra, old.score, element.score);
    result_put(algebra, element);
}

/* The order of a sum changes its last digits. Redis begins with the smallest source. */
static void sources_sort(struct algebra *algebra)
{
    enum { SORTED_MAX = 1024 };
    struct source *sources = algebra->sources;
    for (size_t i = 1; i < algebra->count && i < SORTED_MAX; i++) {
        struct source source = sources[i];
        size_t at = i;
        for (; at > 0 &&
               collection_count(sources[at - 1].collection) > collection_count(source.collection);
             at--)
            sources[at] = sources[at - 1];
        sources[at] = source;
    }
}

static void result_make(struct algebra *algebra)
{
    size_t listed = algebra->operation == UNION ? algebra->count : 1;
    struct collection_element element;
    bool is_there = true;
    if (algebra->operation != DIFFERENCE)
        sources_sort(algebra);
    for (size_t i = 0; i < listed; i++)
        is_there &= collection_tree_want(collection_first_tree(algebra->sources[i].collection), 0,
                                         UINT64_MAX);
    for (size_t i = 0; i < listed && is_there; i++) {
        const struct source *source = &algebra->sources[i];
        for (uint64_t rank = 0;
             !algebra->run->is_too_large &&
             (algebra->limit == 0 || algebra->found < (uint64_t)algebra->limit) &&
             collection_element_at(source->collection, rank, &element);
             rank++) {
            if (algebra->operation == UNION)
                element_unite(algebra, source, element);
            else
                element_filter(algebra, element);
        }
    }
}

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
    algebra->aggregate = collection_word_is(run, word, "MIN")   ? AGGREGATE_MIN
                         : collection_word_is(run, word, "MAX") ? AGGREGATE_MAX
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
        result_make(algebra);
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
