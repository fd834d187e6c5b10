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

/* Code belongs to no database. A damaged collection is named as clients know it. */
Test(admin_extract_keys, keys_get_the_databases_that_clients_use)
{
    uint8_t room[64];
    keys.take = take;
    shard_database_table_swap(&keys.databases, 0, 3);
    cr_assert(admin_extract_key(&keys, &(struct move_row){.key = base_bytes_text("a")}));
    cr_assert_eq(last.database, 3);
    cr_assert(admin_extract_key(
        &keys, &(struct move_row){.key = base_key_code_write(room, base_bytes_text("a"))}));
    cr_assert_eq(last.kind, BASE_KEY_CODE);
    cr_assert_not(
        admin_extract_key(&keys, &(struct move_row){.key = base_bytes_text("a"), .is_head = true}));
    cr_assert_not_null(strstr(keys.flaw, "in database 3 is damaged"));
}

static bool is_key(uint32_t vnode, struct base_bytes key, uint64_t version)
{
    bool answer;
    cr_assert(admin_extract_row(&keys, vnode, &(struct move_row){.key = key, .version = version},
                                &answer));
    return answer;
}

Test(admin_extract_keys, tables_marks_and_flushed_keys_are_left_out)
{
    uint8_t room[64];
    struct base_bytes key = base_bytes_text("a");
    keys.marks.allocator = base_allocator_system();
    cr_assert_not(is_key(1, base_key_table_write(room, 0), 1));
    cr_assert_not(is_key(1, base_key_flush_write(room, 0, BASE_ALL_DATABASES), 5));
    cr_assert(!is_key(1, key, 4) && is_key(1, key, 6) && is_key(2, key, 4));
    admin_extract_forget(&keys);
}
