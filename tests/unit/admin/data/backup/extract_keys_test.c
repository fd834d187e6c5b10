#include "admin/data/backup/extract_keys.h"

#include <criterion/criterion.h>

static struct admin_extracted_keys keys;
static struct base_key last;

static bool take(void *context, const struct admin_record *record)
{
    (void)context;
    last = base_key_read(record->key);
    return true;
}

/* Code belongs to no database, and the table is left out. A damaged collection is named as clients know it. */
Test(admin_extract_keys, keys_get_the_databases_that_clients_use)
{
    uint8_t room[64];
    keys.take = take;
    shard_database_table_swap(&keys.databases, 0, 3);
    cr_assert(admin_extract_key(&keys, &(struct move_row){.key = base_key_table_write(room, 0)}));
    cr_assert_eq(last.kind, 0);
    cr_assert(admin_extract_key(&keys, &(struct move_row){.key = base_bytes_text("a")}));
    cr_assert_eq(last.database, 3);
    cr_assert(admin_extract_key(
        &keys, &(struct move_row){.key = base_key_code_write(room, base_bytes_text("a"))}));
    cr_assert_eq(last.kind, BASE_KEY_CODE);
    cr_assert_not(
        admin_extract_key(&keys, &(struct move_row){.key = base_bytes_text("a"), .is_head = true}));
    cr_assert_not_null(strstr(keys.flaw, "in database 3 is damaged"));
}
