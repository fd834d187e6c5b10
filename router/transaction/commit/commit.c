#include "router/transaction/commit/commit.h"

#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "lib/collection/head.h"
#include "router/courier/courier.h"

void router_commit_add(struct router_commit *commit, const struct wire_op *op)
{
    struct wire_op own = *op;
    if (commit->expires_later && wire_op_can_expire_later(op->type))
        own.flags |= WIRE_OP_EXPIRES_LATER;
    router_ops_append(commit->ops, &own);
    commit->op_count++;
}

void router_commit_check(struct router_commit *commit, const struct router_row *row)
{
    const struct router_row_extra *extra = router_row_extra(row);
    /* The version of an absent key also changes with deletions of other keys. */
    struct wire_op check = {.type = WIRE_OP_CHECK,
                            .condition = row->was_live ? WIRE_IF_VERSION : WIRE_IF_ABSENT,
                            .a = row->was_live ? row->version : 0,
                            .key = row->key};
    if (!row->observed)
        return;
    /* An earlier time than the first stored expiry is that of a field which the transaction has set itself. */
    if (extra->fields.first_ms != 0 && extra->fields.until_ms != 0)
        check.b = extra->fields.until_ms > extra->fields.first_ms ? extra->fields.until_ms
                                                                  : extra->fields.first_ms;
    if (extra->watch.size > 0)
        (void)wire_op_next(&(struct wire_request){.ops = extra->watch}, &(size_t){0}, &check);
    router_commit_add(commit, &check);
}

/* Writes only the expiry of a row. The commit checks its version, so the stored value is the one that
 * commands have seen. If an expiry came and went here, WATCH must still notice. A PERSIST would then
 * do nothing, but an APPEND of no bytes gives a string a new version. A collection takes no APPEND, so it
 * gets a distant expiry before the PERSIST. */
static void expiry_add(struct router_commit *commit, const struct router_row *row)
{
    struct wire_op expire = {.type = WIRE_OP_EXPIRE,
                             .expiry_mode = WIRE_EXPIRY_ABSOLUTE,
                             .b = row->now.expiry_ms,
                             .key = row->key};
    const struct wire_op persist = {.type = WIRE_OP_PERSIST, .key = row->key};
    if (row->now.expiry_ms != 0 && !TORC_MUTANT(COMMIT_LOSES_EXPIRY)) {
        router_commit_add(commit, &expire);
    } else if (row->stored_expiry_ms != 0) {
        router_commit_add(commit, &persist);
    } else if (row->now.summary == 0) {
        router_commit_add(commit, &(struct wire_op){.type = WIRE_OP_APPEND, .key = row->key});
    } else {
        expire.b = BASE_HLC_NEVER_MS;
        router_commit_add(commit, &expire);
        router_commit_add(commit, &persist);
    }
}

/* Returns the operation for a collection, without its value. A patch names the version that it was made
 * for, which the commit checks too. */
static struct wire_op store_op(const struct router_commit *commit, const struct router_row *row)
{
    bool adds = row->pages->adds;
    if (router_commit_is_in_row(commit))
        return (struct wire_op){.type = WIRE_OP_STORE_MORE,
                                .flags = adds ? commit->adding_flags : WIRE_OP_DRAINS,
                                .key = row->key};
    struct wire_op op = {.type = adds ? WIRE_OP_STORE_ADD : WIRE_OP_STORE,
                         .flags = adds ? commit->adding_flags : 0,
                         .key = row->key};
    if (collection_head_is_timed(row->now.value) || collection_head_is_extended(row->now.value))
        op.flags |= WIRE_OP_FIELDS | (row->has_timed_field ? WIRE_OP_SETS_EXPIRY : 0);
    bool patches = !row->pages->replaces && row->pages->origin == NULL;
    if (row->pages->origin != NULL)
        op.flags |= WIRE_OP_MOVES_PAGES;
    if (patches) {
        op.condition = WIRE_IF_VERSION;
        op.a = row->version;
    }
    if (patches && row->now.expiry_ms == row->stored_expiry_ms) {
        op.expiry_mode = WIRE_EXPIRY_KEEP;
    } else if (row->now.expiry_ms != 0) {
        op.expiry_mode = WIRE_EXPIRY_ABSOLUTE;
        op.b = row->now.expiry_ms;
    }
    return op;
}

static void collection_add(struct router_commit *commit, const struct router_row *row)
{
    struct base_builder value = base_builder_empty(commit->ops->allocator);
    struct wire_op op = store_op(commit, row);
    if (router_pages_write(row->pages, row->now.value, commit->pages_size_max, &commit->cursor,
                           &value))
        commit->cursor = (struct router_pages_cursor){0, 0};
    op.value = base_builder_bytes(&value);
    router_commit_add(commit, &op);
    base_builder_fini(&value);
}

static void ranges_add(struct router_commit *commit, const struct router_row *row,
                       struct base_bytes contents)
{
    commit->patched_size += row->now.value.size;
    router_commit_add(commit, &(struct wire_op){.type = WIRE_OP_SET_RANGES,
                                                .flags = commit->adding_flags,
                                                .key = row->key,
                                                .value = contents});
}

/* The expiry comes last: it may have passed, and the ranges would then make a new key. */
static void partial_add(struct router_commit *commit, const struct router_row *row)
{
    struct base_builder contents = base_builder_empty(commit->ops->allocator);
    router_ranges_changes(row->extra->ranges, &contents);
    if (contents.size > 0)
        ranges_add(commit, row, base_builder_bytes(&contents));
    if (contents.size == 0 || row->now.expiry_ms != row->stored_expiry_ms)
        expiry_add(commit, row);
    base_builder_fini(&contents);
}

/* Lists a string without its long runs of zeros. The last byte is always there, since it gives the size. */
static void sparse_list(struct base_bytes value, struct base_builder *contents)
{
    enum { STEP = 32 };
    static const uint8_t zeros[STEP] = {0};
    size_t first = 0;
    for (size_t at = 0; at + STEP < value.size; at += STEP) {
        if (memcmp(value.data + at, zeros, STEP) != 0)
            continue;
        if (at > first)
            memcpy(wire_content_append(contents, first, at - first), value.data + first,
                   at - first);
        first = at + STEP;
    }
    memcpy(wire_content_append(contents, first, value.size - first), value.data + first,
           value.size - first);
}

/* The first SETBIT of a bitmap may make megabytes of zeros, which neither the network nor the log need carry. */
static void sparse_add(struct router_commit *commit, const struct router_row *row)
{
    struct base_builder contents = base_builder_empty(commit->ops->allocator);
    sparse_list(row->now.value, &contents);
    router_commit_add(
        commit,
        &(struct wire_op){.type = WIRE_OP_PUT, .flags = commit->adding_flags, .key = row->key});
    ranges_add(commit, row, base_builder_bytes(&contents));
    if (row->now.expiry_ms != 0)
        expiry_add(commit, row);
    base_builder_fini(&contents);
}

/* Writes a string, or deletes a key of any type. */
static void string_add(struct router_commit *commit, const struct router_row *row)
{
    struct wire_op op = {.type = WIRE_OP_PUT,
                         .flags = commit->adding_flags,
                         .key = row->key,
                         .value = row->now.value};
    if (!row->now.live && (!row->was_put || (row->observed && row->was_live))) {
        op.type = WIRE_OP_DELETE;
        op.flags = 0;
    } else if (!row->now.live) {
        /* The key may have been created and deleted here, which WATCH must notice. A DELETE of an
         * absent key would leave no trace, but a PUT that has expired does. */
        op.expiry_mode = WIRE_EXPIRY_ABSOLUTE;
    } else if (row->now.expiry_ms != 0 && !TORC_MUTANT(COMMIT_LOSES_EXPIRY)) {
        op.expiry_mode = WIRE_EXPIRY_ABSOLUTE;
        op.b = row->now.expiry_ms;
    }
    router_commit_add(commit, &op);
}

void router_commit_write(struct router_commit *commit, const struct router_row *row)
{
    if (!row->written)
        return;
    /* Any other write of the key would free the pages of its heir. */
    if (router_row_has_heir(row) && !router_commit_is_in_row(commit)) {
        router_commit_add(commit, &(struct wire_op){.type = WIRE_OP_DELETE,
                                                    .flags = WIRE_OP_MOVES_PAGES,
                                                    .key = row->key});
        if (!row->now.live)
            return;
    }
    if (router_row_is_partial(row))
        partial_add(commit, row);
    else if (row->keeps_value)
        expiry_add(commit, row);
    else if (row->now.summary != 0)
        collection_add(commit, row);
    else if (router_row_extra(row)->has_gap && row->now.value.size > 0)
        sparse_add(commit, row);
    else
        string_add(commit, row);
}

bool router_commit_has_error(const struct wire_answer *answer)
{
    struct wire_result result;
    for (size_t cursor = 0; wire_result_next(answer, &cursor, &result);) {
        if (result.kind == WIRE_RESULT_ERROR)
            return true;
    }
    return false;
}
