#include "admin/data/redis/holdings.h"

#include <stdlib.h>

#include "tests/unit/admin/data/redis/fixture.h"

static struct admin_rdb files[2];
static struct admin_holdings holdings;

static bool entry_count(void *file, const struct rdb_entry *entry, struct base_bytes key)
{
    return admin_holdings_add(&holdings, (size_t)((struct admin_rdb *)file - files), entry, key);
}

/* Counts one sample, or two. Returns the status of the search for repeated keys. */
static enum torc_status survey(const char *first, const char *second, uint64_t now_ms)
{
    holdings = (struct admin_holdings){.files = files,
                                       .file_count = second == NULL ? 1 : 2,
                                       .now_ms = now_ms,
                                       .names.space = &space};
    for (size_t i = 0; i < holdings.file_count; i++) {
        sample_load(i == 0 ? first : second);
        files[i] = rewrite_file(base_builder_bytes(&in));
        files[i].path = i == 0 ? first : second;
        const struct admin_reading reading = {.space = &space,
                                              .key_size_max = REWRITE_KEY_SIZE_MAX,
                                              .value_size_max = REWRITE_VALUE_SIZE_MAX,
                                              .page_size = COLLECTION_PAGE_SIZE,
                                              .see = entry_count,
                                              .context = &files[i]};
        cr_assert_eq(admin_rdb_read(&files[i], &reading), TORC_OK);
        admin_rdb_close(&files[i]);
    }
    enum torc_status status = admin_holdings_check_twins(&holdings);
    admin_holdings_fini(&holdings);
    return status;
}

/* The first file has the key "string" in two databases, which makes no twins. */
TEST(admin_holdings, keys_and_lacks_are_told)
{
    char *text;
    size_t size;
    cr_assert_eq(survey("valkey-9.1-keys", "redis-8.8-lacks", 0), TORC_OK);
    json_t *json = admin_holdings_json(&holdings);
    json_t *types = json_loads(
        "{\"string\": 4, \"list\": 1, \"set\": 2, \"zset\": 2, \"hash\": 5, \"stream\": 3}", 0,
        NULL);
    cr_assert(json_equal(json_object_get(json, "types"), types));
    cr_assert_eq(json_integer_value(json_object_get(json_object_get(json, "databases"), "3")), 1);
    cr_assert_eq(json_array_size(json_object_get(json, "unsupported")), 6);
    json_decref(types);
    json_decref(json);
    FILE *memory = open_memstream(&text, &size);
    admin_holdings_print(&holdings, memory);
    fclose(memory);
    const char *const lines[] = {"RDB 80 of Valkey 9.1.0", "RDB 14 of Redis 8.8.0",
                                 "can take: 17\n", "arrays: 1", "\"far\" in database 256"};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        cr_assert_not_null(strstr(text, lines[i]), "%s", text);
    free(text);
}

/* An import must not miss such a hash in the cluster's count when its last field has expired. */
TEST(admin_holdings, hashes_with_expiring_fields_may_not_last)
{
    cr_assert_eq(survey("redis-8.8-lacks", NULL, 0), TORC_OK);
    cr_assert(holdings.keys == 6 && holdings.timed_hashes == 2 && holdings.lasting == 4);
}

TEST(admin_holdings, expired_keys_are_counted_apart)
{
    cr_assert_eq(survey("redis-7.0-keys", NULL, 4102444800000 - 1), TORC_OK);
    cr_assert(holdings.keys == 11 && holdings.expiring == 1 && holdings.expired == 0);
    cr_assert_eq(survey("redis-7.0-keys", NULL, 4102444800000), TORC_OK);
    cr_assert(holdings.keys == 10 && holdings.expiring == 0 && holdings.expired == 1);
}

TEST(admin_holdings, keys_in_two_files_are_refused)
{
    cr_assert_eq(survey("redis-7.0-keys", "redis-8.8-keys", 0), TORC_MALFORMED);
    EXPECT_SAID("is in redis-7.0-keys and again in redis-8.8-keys (repeated keys: 11)");
}
