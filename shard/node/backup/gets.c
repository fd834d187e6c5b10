/* Looks up the keys of a GET in a view. The store's reader threads do the work, so the loop only copies rows. */
#include "shard/machine/format/keys.h"
#include "shard/node/backup/backups_int.h"
#include "shard/node/backup/steps.h"

/* False: the keys are not as steps.h describes them. */
static bool keys_check(struct base_bytes keys, struct base_bytes *ret_first,
                       struct base_bytes *ret_last)
{
    struct base_bytes key, value, last = {0};
    if (keys.size == 0 || keys.size > NODE_GET_KEYS_SIZE_MAX)
        return false;
    while (store_rows_next(&keys, &key, &value)) {
        if (value.size != 0 || base_bytes_compare(last, key) >= 0)
            return false;
        if (last.size == 0)
            *ret_first = key;
        last = key;
    }
    *ret_last = last;
    return keys.size == 0;
}

bool node_get_begin(struct node_get *get, struct node_core *node, const struct store_snapshot *view,
                    struct base_bytes keys, size_t row_offset)
{
    struct base_bytes first = {0}, last = {0};
    node_get_end(get);
    if (!keys_check(keys, &first, &last))
        return false;
    *get = (struct node_get){.keys = base_builder_empty(node->allocator),
                             .answer = base_builder_empty(node->allocator),
                             .row_offset = row_offset};
    base_builder_append(&get->keys, keys);
    if (first.size >= SHARD_KEY_SPACE_SIZE && last.size >= SHARD_KEY_SPACE_SIZE &&
        memcmp(first.data, last.data, SHARD_KEY_SPACE_SIZE) == 0)
        get->space = base_bytes_of(get->keys.data + STORE_ROW_HEAD_SIZE, SHARD_KEY_SPACE_SIZE);
    /* The answer's memory holds the end of the range for a moment. */
    base_builder_append(&get->answer, last);
    *base_builder_grow(&get->answer, 1) = 0;
    get->iterator = store_kv_iterate(node->kv, view, first, base_builder_bytes(&get->answer));
    store_iterator_select(get->iterator, keys);
    get->rest = base_builder_bytes(&get->keys);
    (void)base_builder_resize(&get->answer, NODE_GET_HEAD_SIZE);
    return true;
}

/* Counts the keys up to this one, or all if it is empty. */
static void keys_pass(struct node_get *get, struct base_bytes until)
{
    struct base_bytes key, none;
    while (store_rows_next(&get->rest, &key, &none)) {
        get->count++;
        if (base_bytes_equal(key, until))
            return;
    }
}

/* The recorder gets one answer per round trip, and must keep up with clients that have many requests under way. So an
 * answer is as large as the largest piece. TORC_OK: it may have room for more. TORC_FULL. TORC_MALFORMED: `row_offset`
 * is not in the row. */
static enum torc_status row_add(struct node_get *get, struct base_bytes key,
                                struct base_bytes value)
{
    size_t size = STORE_ROW_HEAD_SIZE + key.size + value.size;
    bool is_large = size > NODE_PIECE_SIZE;
    size_t used = get->answer.size - NODE_GET_HEAD_SIZE;
    if (used > 0 && used + size > NODE_PIECE_SIZE)
        return TORC_FULL;
    if (get->row_offset >= (is_large ? size : 1))
        return TORC_MALFORMED;
    size -= get->row_offset;
    size = size < NODE_PIECE_SIZE ? size : NODE_PIECE_SIZE;
    snapshot_row_pack(key, value, get->row_offset, size, base_builder_grow(&get->answer, size));
    keys_pass(get, key);
    get->count -= is_large;
    return is_large ? TORC_FULL : TORC_OK;
}

enum torc_status node_get_continue(struct node_get *get, struct base_bytes *ret_answer)
{
    enum torc_status status = TORC_OK;
    while (status == TORC_OK) {
        struct base_bytes key, value;
        if (!store_iterator_is_ready(get->iterator))
            return TORC_IO;
        status = store_iterator_next(get->iterator, &key, &value);
        if (status == TORC_OK)
            status = row_add(get, key, value);
    }
    if (status == TORC_NOT_FOUND)
        keys_pass(get, base_bytes_of(NULL, 0));
    else if (status != TORC_FULL)
        return status;
    base_put_le32(get->answer.data, get->count);
    *ret_answer = base_builder_bytes(&get->answer);
    return TORC_OK;
}

void node_get_end(struct node_get *get)
{
    if (get->iterator == NULL)
        return;
    store_iterator_free(get->iterator);
    base_builder_fini(&get->keys);
    base_builder_fini(&get->answer);
    *get = (struct node_get){0};
}
