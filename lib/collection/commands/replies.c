/*
 * lib/collection/commands/replies -- writes the reply of a run, and keeps it within its limit.
 */
#include "lib/collection/commands/commands_int.h"

enum { SHOWN_SIZE_MAX = 4096 }; /* An error shows so many bytes of a word. */

void collection_reply_part(struct collection_run *run, struct collection_part part)
{
    if (run->has_failed || !collection_goes_on(run, COLLECTION_WORK_ITEM + part.text.size))
        return;
    run->is_too_large = run->reply->size + part.text.size > run->reply_size_max;
    if (!run->is_too_large)
        collection_part_append(run->reply, part);
}

bool collection_fail_with(struct collection_run *run, const char *text, struct base_bytes first,
                          struct base_bytes second)
{
    struct base_builder error = base_builder_empty(run->allocator);
    for (; *text != '\0'; text++) {
        if (*text != '%') {
            *base_builder_grow(&error, 1) = (uint8_t)*text;
            continue;
        }
        for (size_t i = 0; i < first.size && i < SHOWN_SIZE_MAX && first.data[i] != 0; i++)
            *base_builder_grow(&error, 1) = first.data[i];
        first = second;
    }
    if (!run->has_failed) {
        run->reply->size = 0;
        collection_part_append(
            run->reply,
            (struct collection_part){.kind = COLLECTION_ERROR, .text = base_builder_bytes(&error)});
    }
    base_builder_fini(&error);
    run->has_failed = true;
    run->is_too_large = false;
    return false;
}

bool collection_fail(struct collection_run *run, const char *text)
{
    return collection_fail_with(run, "%", base_bytes_text(text), base_bytes_of(NULL, 0));
}

bool collection_fail_arity(struct collection_run *run, const char *name)
{
    return collection_fail_with(run, "ERR wrong number of arguments for '%' command",
                                base_bytes_text(name), base_bytes_of(NULL, 0));
}

void collection_reply(struct collection_run *run, enum collection_part_kind kind)
{
    collection_reply_part(run, (struct collection_part){.kind = kind});
}

void collection_reply_ok(struct collection_run *run)
{
    collection_reply_part(
        run, (struct collection_part){.kind = COLLECTION_STATUS, .text = base_bytes_text("OK")});
}

void collection_reply_integer(struct collection_run *run, int64_t number)
{
    collection_reply_part(run,
                          (struct collection_part){.kind = COLLECTION_INTEGER, .number = number});
}

void collection_reply_count(struct collection_run *run, uint64_t count)
{
    collection_reply_integer(run, (int64_t)count);
}

void collection_reply_score(struct collection_run *run, double score)
{
    collection_reply_part(run, (struct collection_part){.kind = COLLECTION_SCORE, .score = score});
}

void collection_reply_bulk(struct collection_run *run, struct base_bytes bytes)
{
    collection_reply_part(run, (struct collection_part){.kind = COLLECTION_BULK, .text = bytes});
}

void collection_reply_text(struct collection_run *run, const char *text)
{
    collection_reply_bulk(run, base_bytes_text(text));
}

size_t collection_reply_list(struct collection_run *run, enum collection_part_kind kind,
                             uint64_t count)
{
    size_t place = run->reply->size;
    collection_reply_part(run, (struct collection_part){.kind = kind, .number = (int64_t)count});
    return place;
}

void collection_reply_recount(struct collection_run *run, size_t place, uint64_t count)
{
    if (!run->has_failed && !run->is_too_large)
        collection_part_recount(run->reply, place, count);
}

/* ---- Elements ---- */

void collection_reply_elements(struct collection_run *run, uint64_t count, unsigned shown)
{
    (void)collection_reply_list(
        run, (shown & COLLECTION_PAIRED) != 0 ? COLLECTION_PAIRS : COLLECTION_ARRAY, count);
}

void collection_reply_element(struct collection_run *run, struct collection_element element,
                              unsigned shown)
{
    if ((shown & COLLECTION_PAIRED) != 0)
        collection_reply(run, COLLECTION_PAIR);
    if ((shown & COLLECTION_NESTED) != 0)
        (void)collection_reply_list(run, COLLECTION_ARRAY, 2);
    if ((shown & COLLECTION_NAMES) != 0)
        collection_reply_bulk(run, element.name);
    if ((shown & COLLECTION_VALUES) != 0)
        collection_reply_bulk(run, element.value);
    if ((shown & COLLECTION_SCORES) != 0)
        collection_reply_score(run, element.score);
}

void collection_reply_range(struct collection_run *run, struct collection *collection,
                            struct collection_range range, unsigned shown)
{
    struct collection_element element;
    if (range.count == 0 ||
        !collection_tree_want(collection_first_tree(collection), range.first, range.count))
        return;
    for (uint64_t i = 0;
         i < range.count && !run->is_too_large && !run->is_trial &&
         collection_element_at(collection, collection_range_rank(range, i), &element);
         i++)
        collection_reply_element(run, element, shown);
}

void collection_reply_live(struct collection_run *run, struct collection *hash, unsigned shown)
{
    struct collection_element field;
    if (!collection_fields_want(hash))
        return;
    for (uint64_t i = 0;
         !run->is_too_large && !run->is_trial && collection_element_at(hash, i, &field); i++) {
        if (!collection_field_has_expired(hash, field.name))
            collection_reply_element(run, field, shown);
    }
}
