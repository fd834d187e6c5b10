#include "router/rdb/file.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "router/rdb/crc64.h"
#include "router/rdb/value_int.h"
#include "tests/lib/counting.h"

#define BYTES(text) base_bytes_of(text, sizeof(text) - 1)
#define END         "\xff\0\0\0\0\0\0\0\0"

static char
    told[1024]; /* Has " NAME" for each key that torc can hold, and " NAME:LACK" for others. */
static uint8_t memory[8192];

static bool bytes_read(void *bytes, uint64_t offset, uint8_t *to, size_t size)
{
    memcpy(to, (const uint8_t *)bytes + offset, size);
    return true;
}

static enum rdb_flaw file_read(struct base_bytes bytes)
{
    static const char *const lacks[RDB_LACK_COUNT] = {"",       ":key",    ":value", ":database",
                                                      ":array", ":module", ":data",  ":functions"};
    struct counting counting;
    struct rdb_spill spill = {.size_max = UINT64_MAX, .pending_max = SIZE_MAX};
    const struct rdb_file_config config = {counting_init(&counting),
                                           {bytes_read, (void *)bytes.data, bytes.size, 7},
                                           64,
                                           1024,
                                           0 /* string_size_max */,
                                           &spill};
    struct collection collection;
    struct rdb_file file;
    struct rdb_entry entry;
    collection_init(&collection, &(struct collection_config){.allocator = config.allocator,
                                                             .value_size_max = 1024,
                                                             .page_size = COLLECTION_PAGE_SIZE});
    rdb_file_open(&file, &config);
    told[0] = '\0';
    for (size_t size = 0; rdb_file_next(&file, &collection, &entry); size = strlen(told))
        snprintf(told + size, sizeof(told) - size, " %.*s%s,",
                 entry.name.size < 10 ? (int)entry.name.size : 1,
                 entry.name.size > 0 ? (const char *)entry.name.data : "", lacks[entry.lack]);
    enum rdb_flaw flaw = rdb_file_judge(&file);
    rdb_file_close(&file);
    collection_fini(&collection);
    cr_assert_leq(counting.bytes_peak, 64 << 10);
    counting_fini(&counting);
    return flaw;
}

static struct base_bytes sample(const char *path)
{
    FILE *file = fopen(path, "rb");
    size_t size = file == NULL ? 0 : fread(memory, 1, sizeof(memory), file);
    if (file != NULL)
        fclose(file);
    return base_bytes_of(memory, size);
}

static void expect_told(const char *const *entries)
{
    size_t size = 0;
    for (; *entries != NULL; size += strlen(*entries++))
        cr_assert_not_null(strstr(told, *entries), "%s is not in%s", *entries, told);
    cr_assert_eq(strlen(told), size, "%s", told);
}

#define ALL_SERVERS                                                                                \
    " :functions,", " kept,", " persisted,", " k:key,", " long:value,", " long list:value,",       \
        " far:database,"

Test(rdb_file, lacks_of_real_servers_are_named_and_passed_over)
{
    cr_assert_eq(file_read(sample("tests/fuzz/admin/corpus/rdb/redis-7.0-lacks")), RDB_FLAW_NONE);
    expect_told((const char *[]){ALL_SERVERS, NULL});
    cr_assert_eq(file_read(sample("tests/fuzz/admin/corpus/rdb/valkey-9.1-lacks")), RDB_FLAW_NONE);
    expect_told((const char *[]){ALL_SERVERS, " small,", " large,", NULL});
    cr_assert_eq(file_read(sample("tests/fuzz/admin/corpus/rdb/redis-8.8-lacks")), RDB_FLAW_NONE);
    expect_told((const char *[]){ALL_SERVERS, " small,", " large,", " array:array,",
                                 " vectors:module,", " produced,", " released,", NULL});
}

/* No server wrote these bytes: they need modules, or a slot that moves. */
Test(rdb_file, data_of_modules_and_slots_is_passed_over)
{
    cr_assert_eq(file_read(BYTES("REDIS0013\xf4\1\2\3"
                                 "\xf7\x81\xbd\xe7\x2d\xa2\xbb\x1e\xb4\0\2\1\3ffff\4dddddddd\5\1s\0"
                                 "\xf3\1kind\2\5\0"
                                 "\0\1k\1v" END)),
                 RDB_FLAW_NONE);
    cr_assert_str_eq(told, " vectorset:data, :data, k,");
    cr_assert_eq(file_read(BYTES("VALKEY080\xf3\1j\1\0\0" END)), RDB_FLAW_SLOT_IMPORT);
}

/* No server wrote these bytes either. A code between an expiry and its key is no key. */
Test(rdb_file, codes_of_redis_enterprise_are_passed_over)
{
    cr_assert_eq(file_read(BYTES("REDIS0011\x6b\5\0\1k\1v"
                                 "\x79\x7f\xff\xfc\1\0\0\0\0\0\0\0\x6b\x80\1\2\3\4\0\1m\1v" END)),
                 RDB_FLAW_NONE);
    cr_assert_str_eq(told, " k, m,");
}

/* The samples of the values have a form's byte first. */
Test(rdb_file, skipping_ends_where_the_value_does)
{
    unsigned count = 0;
    for (unsigned form = 1; form < 28; form++) {
        char path[64];
        snprintf(path, sizeof(path), "tests/fuzz/router/rdb/corpus/form%u", form);
        struct rdb_input input = {.rest = sample(path)};
        if (input.rest.size == 0)
            continue;
        unsigned version = form == 22 ? RDB_VERSION_VALKEY_MIN : RDB_VERSION_MAX;
        rdb_value_skip(&input, rdb_form_of((uint8_t)rdb_big_endian_read(&input, 1), version));
        cr_assert(rdb_input_is_ok(&input) && input.rest.size == 0, "form %u", form);
        count++;
    }
    cr_assert_eq(count, 23);
}

Test(rdb_file, each_flaw_has_its_name)
{
    cr_assert_eq(file_read(BYTES("REDIS0006" END)), RDB_FLAW_NONE);
    cr_assert_eq(file_read(BYTES("SQLite format 3")), RDB_FLAW_FOREIGN);
    cr_assert_eq(file_read(BYTES("REDIS is a server")), RDB_FLAW_FOREIGN);
    cr_assert_eq(file_read(BYTES("REDIS0015" END)), RDB_FLAW_VERSION);
    cr_assert_eq(file_read(BYTES("VALKEY011" END)), RDB_FLAW_VERSION);
    cr_assert_eq(file_read(BYTES("REDIS0010\0\1k\x20the value stops")), RDB_FLAW_TRUNCATED);
    cr_assert_eq(file_read(BYTES("REDIS0010\0\1k\x20v" END)), RDB_FLAW_OVERRUN);
    cr_assert_eq(file_read(BYTES("REDIS0010\xffwrongsum")), RDB_FLAW_CHECKSUM);
    cr_assert_eq(file_read(BYTES("REDIS0010\2\1k\2\1m\1m" END)), RDB_FLAW_MALFORMED);
    cr_assert_eq(file_read(BYTES("REDIS0010\x63\1k\1v" END)), RDB_FLAW_UNKNOWN_FORM);
    cr_assert_eq(file_read(BYTES("VALKEY081\x17\1k\1v" END)), RDB_FLAW_UNKNOWN_FORM);
    cr_assert_eq(file_read(BYTES("REDIS0010" END "*1\r\n")), RDB_FLAW_TRAILING);
}

/* Azure exports into blobs of whole pages. The zeros must not stand in for bytes that are lost. */
Test(rdb_file, zeros_behind_the_checksum_are_passed_over)
{
    const size_t size = sample("tests/fuzz/admin/corpus/rdb/redis-7.0-lacks").size;
    const struct base_bytes padded = base_bytes_of(memory, sizeof(memory));
    cr_assert_eq(file_read(base_bytes_of(memory, size + 1)), RDB_FLAW_NONE);
    cr_assert_eq(file_read(padded), RDB_FLAW_NONE);
    memory[sizeof(memory) - 1] = '*';
    cr_assert_eq(file_read(padded), RDB_FLAW_TRAILING);
    memset(memory + size - 4, 0, sizeof(memory) - size + 4);
    cr_assert_eq(file_read(padded), RDB_FLAW_CHECKSUM);
    memset(memory + size - 9, 0, 9);
    cr_assert_neq(file_read(padded), RDB_FLAW_NONE);
}

/* `redis-cli --rdb -` leaves the mark of a diskless transfer behind the checksum. */
Test(rdb_file, the_mark_of_a_transfer_is_passed_over)
{
#define DIGITS_39 "0123456789abcdef0123456789abcdef0123456"
    cr_assert_eq(file_read(BYTES("REDIS0010\0\1k\1v" END DIGITS_39 "7")), RDB_FLAW_NONE);
    cr_assert_eq(file_read(BYTES("REDIS0010\0\1k\1v" END DIGITS_39)), RDB_FLAW_TRAILING);
    cr_assert_eq(file_read(BYTES("REDIS0010\0\1k\1v" END DIGITS_39 "78")), RDB_FLAW_TRAILING);
    cr_assert_eq(file_read(BYTES("REDIS0010\0\1k\x28" DIGITS_39 "7")), RDB_FLAW_TRUNCATED);
}

/* The file claims a key and a value of 4 GiB, each in two compressed bytes. file_read checks the memory. */
Test(rdb_file, claimed_sizes_take_no_memory)
{
    cr_assert_eq(file_read(BYTES("REDIS0010\0\xc3\2\x80\xff\xff\xff\xff\0x\1v"
                                 "\0\1k\xc3\2\x80\xff\xff\xff\xff\0x" END)),
                 RDB_FLAW_NONE);
    cr_assert_str_eq(told, " :key, k:value,");
}

Test(rdb_file, a_written_file_has_its_checksum)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    rdb_file_write_start(&out, RDB_VERSION_WRITTEN, 5000);
    rdb_file_write_database(&out, 3);
    rdb_file_write_key(&out, RDB_FORM_STRING, base_bytes_text("k"), 9);
    rdb_string_write(&out, base_bytes_text("v"));
    rdb_file_write_end(&out, 0);
    struct base_bytes expected =
        BYTES("REDIS0010\xfa\5ctime\xc0\5\xfe\3\xfc\t\0\0\0\0\0\0\0\0\1k\1v\xff");
    cr_assert_eq(out.size, expected.size + RDB_CHECKSUM_SIZE);
    cr_assert_arr_eq(out.data, expected.data, expected.size);
    cr_assert_eq(base_get_le64(out.data + expected.size), rdb_crc64(expected));
    base_builder_fini(&out);
}
