/*
 * lib/collection/commands/arguments -- reads the numbers among a command's words, and opens its keys.
 */
#include "lib/collection/commands/commands_int.h"

bool collection_word_is(const struct collection_run *run, size_t word, const char *text)
{
    return word < run->arg_count && base_word_is(run->args[word], text);
}

bool collection_integer(struct collection_run *run, size_t word, int64_t *ret_number)
{
    return collection_at_least(run, word, INT64_MIN, COLLECTION_NO_INTEGER, ret_number);
}

bool collection_at_least(struct collection_run *run, size_t word, int64_t least, const char *error,
                         int64_t *ret_number)
{
    if (base_number_read(run->args[word], ret_number) && *ret_number >= least)
        return true;
    (void)collection_fail(run, error);
    return false;
}

bool collection_signed(struct collection_run *run, size_t word, int64_t *ret_number)
{
    return collection_integer(run, word, ret_number) &&
           (*ret_number > INT64_MIN ||
            collection_fail(run, "ERR value is out of range, value must between "
                                 "-9223372036854775807 and 9223372036854775807"));
}

struct collection_range collection_range_of(int64_t first, int64_t last, uint64_t count)
{
    int64_t size = (int64_t)count;
    first = first >= 0 ? first : first + size > 0 ? first + size : 0;
    last = last < 0 ? last + size : last < size ? last : size - 1;
    if (first > last)
        return (struct collection_range){0};
    return (struct collection_range){.first = (uint64_t)first,
                                     .count = (uint64_t)(last - first) + 1};
}

/* ---- Keys ---- */

bool collection_fail_type(struct collection_run *run)
{
    return collection_fail(run,
                           "WRONGTYPE Operation against a key holding the wrong kind of value");
}

struct collection *collection_key(struct collection_run *run, size_t word, enum base_type type)
{
    struct collection *collection = run->open(run->context, run->args[word]);
    if (collection->head.type == type || !collection_exists(collection))
        return collection;
    (void)collection_fail_type(run);
    return NULL;
}

struct collection *collection_key_to_fill(struct collection_run *run, size_t word,
                                          enum base_type type)
{
    struct collection *collection = collection_key(run, word, type);
    if (collection != NULL && !collection_exists(collection))
        collection_start(collection, type);
    return collection;
}

void collection_result_init(const struct collection_run *run, const struct collection *like,
                            enum base_type type, struct collection *result)
{
    collection_init(result, &(struct collection_config){.allocator = run->allocator,
                                                        .page_size = like->config.page_size,
                                                        .pace = run->pace});
    collection_start(result, type);
}

void collection_store(struct collection_run *run, size_t word, struct collection *result)
{
    struct collection *target = run->open(run->context, run->args[word]);
    collection_reply_count(run, collection_count(result));
    if (collection_count(result) > 0 || collection_exists(target))
        collection_take(target, result);
    else
        collection_fini(result);
}
