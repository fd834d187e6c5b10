#include "admin/data/backup/extract_keys.h"

#include "admin/cli/report.h"
#include "admin/data/backup/parts.h"
#include "ring/token.h"

static enum torc_status page_get(void *context, uint64_t id, uint64_t number,
                                 struct base_builder *page)
{
    struct admin_extracted_keys *keys = context;
    return admin_spool_get(&keys->spool, (struct admin_page_name){keys->pages_token, id, number},
                           page);
}

static bool take_part(void *context, const struct admin_record *part)
{
    const struct admin_extracted_keys *keys = context;
    return keys->take(keys->context, part);
}

static bool take_collection(struct admin_extracted_keys *keys, const struct admin_record *record)
{
    static struct admin_text flaw;
    unsigned bits = keys->vnode_bits;
    keys->pages_token =
        ring_token(record->key, bits) & ~(UINT64_MAX >> bits); /* The vnode's first. */
    enum torc_status status =
        admin_parts_make(record, &(struct admin_parts_source){page_get, take_part, keys});
    if (status != TORC_DAMAGED)
        return status == TORC_OK;
    struct base_key key = base_key_read(record->key);
    flaw = admin_text(
        "the collection %s in database %u is damaged, or its restore has not ended; delete "
        "that key",
        admin_quoted(key.name, 96).text, key.database);
    keys->flaw = flaw.text;
    return false;
}

bool admin_extract_row(struct admin_extracted_keys *keys, uint32_t vnode,
                       const struct move_row *row, bool *ret_is_key)
{
    struct base_bytes key = row->key;
    enum base_key_kind kind = base_key_read(key).kind;
    *ret_is_key = !shard_flush_marks_take(&keys->marks, vnode, key, row->version) &&
                  kind != BASE_KEY_PAGE && kind != BASE_KEY_TABLE;
    if (kind == BASE_KEY_PAGE)
        return admin_spool_add(&keys->spool,
                               (struct admin_page_name){base_key_token(key), base_key_page_id(key),
                                                        base_key_page_number(key)},
                               row->value);
    /* All vnodes have the same table, and that of vnode 0 comes before any key. */
    if (kind == BASE_KEY_TABLE && vnode == 0 &&
        shard_database_table_read(row->value, &keys->databases) != TORC_OK) {
        keys->flaw = "the table of databases does not decode";
        return false;
    }
    return true;
}

void admin_extract_forget(struct admin_extracted_keys *keys)
{
    admin_spool_clear(&keys->spool);
    shard_flush_marks_fini(&keys->marks);
}

bool admin_extract_key(struct admin_extracted_keys *keys, const struct move_row *row)
{
    struct admin_record record = {
        .key = row->key, .value = row->value, .expiry_ms = row->expiry_ms};
    struct base_key key = base_key_read(row->key);
    if (key.kind != BASE_KEY_CODE)
        record.key = base_key_write(keys->key, shard_database_given(&keys->databases, key.database),
                                    key.name);
    return row->is_head ? take_collection(keys, &record) : keys->take(keys->context, &record);
}
