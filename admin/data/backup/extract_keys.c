#include "admin/data/backup/extract_keys.h"

#include "admin/data/backup/parts.h"
#include "lib/base/log.h"
#include "ring/token.h"
#include "shard/store/state/kv.h"

static enum torc_status page_get(void *context, uint64_t id, uint64_t number,
                                 struct base_builder *page)
{
    struct admin_extracted_keys *keys = context;
    uint8_t key[BASE_KEY_PAGE_SIZE];
    struct base_bytes changed;
    if (keys->changed != NULL &&
        store_batch_find(keys->changed, base_key_page_write(key, keys->pages_token, id, number),
                         &changed) == TORC_OK) {
        page->size = 0;
        base_builder_append(page, changed);
        return TORC_OK;
    }
    if (keys->spool == NULL)
        return TORC_NOT_FOUND;
    return admin_spool_get(keys->spool, (struct admin_page_name){keys->pages_token, id, number},
                           page);
}

static bool take_part(void *context, const struct admin_record *part)
{
    const struct admin_extracted_keys *keys = context;
    return keys->take(keys->context, part);
}

static bool take_collection(struct admin_extracted_keys *keys, const struct admin_record *record)
{
    static char flaw[224];
    char name[96];
    unsigned bits = keys->vnode_bits;
    keys->pages_token =
        ring_token(record->key, bits) & ~(UINT64_MAX >> bits); /* The vnode's first. */
    enum torc_status status =
        admin_parts_make(record, &(struct admin_parts_source){page_get, take_part, keys});
    if (status != TORC_DAMAGED)
        return status == TORC_OK;
    struct base_key key = base_key_read(record->key);
    snprintf(flaw, sizeof(flaw),
             "the collection %s in database %u is damaged, or its restore has not ended; delete "
             "that key",
             base_log_quote(name, sizeof(name), (const char *)key.name.data, key.name.size),
             key.database);
    keys->flaw = flaw;
    return false;
}

bool admin_extract_key(struct admin_extracted_keys *keys, const struct move_row *row)
{
    struct admin_record record = {
        .key = row->key, .value = row->value, .expiry_ms = row->expiry_ms};
    struct base_key key = base_key_read(row->key);
    if (key.kind == BASE_KEY_TABLE)
        return true;
    if (key.kind != BASE_KEY_CODE)
        record.key = base_key_write(keys->key, shard_database_given(&keys->databases, key.database),
                                    key.name);
    return row->is_head ? take_collection(keys, &record) : keys->take(keys->context, &record);
}
