#include "admin/data/redis/records.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>

#include "lib/base/key.h"
#include "tests/unit/admin/data/redis/fixture.h"

TestSuite(admin_records, .init = cr_redirect_stderr);

static enum torc_status check(struct base_bytes bytes, admin_record_taker take)
{
    struct admin_rdb rdb = rewrite_file(bytes);
    enum torc_status status =
        admin_rdb_read(&rdb, &(struct admin_reading){.space = &space,
                                                     .key_size_max = REWRITE_KEY_SIZE_MAX,
                                                     .value_size_max = REWRITE_VALUE_SIZE_MAX,
                                                     .page_size = COLLECTION_PAGE_SIZE,
                                                     .take = take});
    admin_rdb_close(&rdb);
    return status;
}

TEST(admin_records, every_cut_is_called_truncated)
{
    sample_load("redis-8.8-lacks");
    for (size_t size = 0; size < in.size; size++) {
        cr_assert_eq(check(base_bytes_of(in.data, size), NULL), TORC_MALFORMED, "%zu", size);
        EXPECT_SAID("truncated");
    }
}

/* Behind the magic, the message calls the file damaged. */
TEST(admin_records, every_flipped_byte_is_noticed)
{
    sample_load("redis-8.8-lacks");
    for (size_t i = 0; i < in.size; i++) {
        in.data[i] ^= 0x41;
        cr_assert_eq(check(base_builder_bytes(&in), NULL), TORC_MALFORMED, "%zu", i);
        if (i >= RDB_MAGIC_SIZE)
            EXPECT_SAID("is damaged");
        in.data[i] ^= 0x41;
    }
}

static bool record_show(void *context, const struct admin_record *record)
{
    struct base_key key = base_key_read(record->key);
    (void)context;
    base_builder_format(&out, "%u %.*s %llu,", key.database, (int)key.name.size, key.name.data,
                        (unsigned long long)record->expiry_ms);
    return true;
}

/* A record's expiry of 0 means none. */
TEST(admin_records, names_and_expiries_suit_a_cluster)
{
    static const char file[] = "REDIS0009"
                               "\xfc\0\0\0\0\0\0\0\0"
                               "\0\0\1x"
                               "\xfe\7\xfc\xff\xff\xff\xff\xff\xff\xff\x7f"
                               "\0\4late\1x"
                               "\2\5empty\0"
                               "\xfd\2\0\0\0"
                               "\0\3old\1x"
                               "\0\4none\1x"
                               "\xff\0\0\0\0\0\0\0\0";
    cr_assert_eq(check(base_bytes_of(file, sizeof(file) - 1), record_show), TORC_OK);
    base_builder_append(&out, base_bytes_of("", 1));
    cr_assert_str_eq((char *)out.data,
                     "0 <torc:empty> 1,7 late 9223372036854775807,7 old 2000,7 none 0,");
}

/* The file is whole, so the failure must not be called damage, or a value too large. */
TEST(admin_records, a_failed_temporary_file_is_no_flaw)
{
    sample_load("redis-7.0-keys");
    space.dir = "no-such-directory";
    cr_assert_eq(check(base_builder_bytes(&in), NULL), TORC_IO);
    EXPECT_SAID("--temp-dir");
}
