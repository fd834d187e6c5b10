#include "router/command/key/dump.h"

#include <criterion/criterion.h>
#include <string.h>

#include "router/rdb/crc64.h"

static struct base_builder empty(void)
{
    return base_builder_empty(base_allocator_system());
}

/* Compares the part of a dump between its type and its version. */
static void expect_body(const char *value, const char *body, size_t body_size)
{
    struct base_builder dump = empty(), back = empty();
    router_dump_write(base_bytes_text(value), &dump);
    cr_assert_eq(dump.size, 1 + body_size + 10, "%s", value);
    cr_assert_eq(dump.data[0], 0);
    cr_assert_eq(memcmp(dump.data + 1, body, body_size), 0, "%s", value);
    cr_assert_eq(dump.data[1 + body_size], 10);
    cr_assert_eq(router_dump_read(base_builder_bytes(&dump), 1000, &back), ROUTER_DUMP_OK);
    cr_assert(base_bytes_equal(base_builder_bytes(&back), base_bytes_text(value)));
    base_builder_fini(&dump);
    base_builder_fini(&back);
}

Test(router_dump, has_the_bytes_of_redis)
{
    expect_body("", "\0", 1);
    expect_body("hello", "\5hello", 6);
    expect_body("007",
                "\3"
                "007",
                4);
    expect_body("-128", "\xc0\x80", 2);
    expect_body("32767", "\xc1\xff\x7f", 3);
    expect_body("-2147483648", "\xc2\0\0\0\x80", 5);
    expect_body("2147483648",
                "\x0a"
                "2147483648",
                11);
    expect_body("xxxxxxxxxxxxxxxxxxxxx", "\xc3\x06\x15\x01xx\xe0\x0a\x00", 9);
}

/* Reads a dump with this body and the right checksum. */
static void expect_read(const char *body, size_t size, enum router_dump_status status)
{
    struct base_builder dump = empty(), value = empty();
    base_builder_append(&dump, base_bytes_of(body, size));
    base_put_le16(base_builder_grow(&dump, 2), 10);
    uint64_t crc = rdb_crc64(base_builder_bytes(&dump));
    base_put_le64(base_builder_grow(&dump, 8), crc);
    base_builder_text(&value, "kept");
    enum router_dump_status got = router_dump_read(base_builder_bytes(&dump), 100, &value);
    cr_assert_eq(got, status, "%zu: %d", size, got);
    cr_assert(memcmp(value.data, "kept", 4) == 0 && (got == ROUTER_DUMP_OK || value.size == 4));
    base_builder_fini(&dump);
    base_builder_fini(&value);
}

/* The payloads have wrong sizes, unknown encodings, or other types than string. */
Test(router_dump, damaged_payloads_are_refused)
{
    expect_read("\0\5hello", 7, ROUTER_DUMP_OK);
    expect_read("\0\x81\0\0\0\0\0\0\0\5hello", 15, ROUTER_DUMP_OK);
    expect_read("\0\x40\x7fhello", 8, ROUTER_DUMP_FORMAT);
    expect_read("\0\x80\xff\xff\xff\xffhello", 11, ROUTER_DUMP_FORMAT);
    expect_read("\0\x81\xff\xff\xff\xff\xff\xff\xff\xff", 10, ROUTER_DUMP_FORMAT);
    expect_read("\0\x82", 2, ROUTER_DUMP_FORMAT);
    expect_read("\0\xc4", 2, ROUTER_DUMP_FORMAT);
    expect_read("\1\5hello", 7, ROUTER_DUMP_FORMAT);
    expect_read("\0\xc3\x02\x80\xff\xff\xff\xff\0a", 10, ROUTER_DUMP_TOO_LARGE);
    expect_read("\0\xc3\x7f\1\0a", 6, ROUTER_DUMP_FORMAT);
    expect_read("\0\xc3\2\2\0a", 6, ROUTER_DUMP_FORMAT);
}

/* These dumps come from Redis 7.0.15, Valkey 8.1.1, Redis 8.0.2 and Valkey 9.1.2. */
Test(router_dump, dumps_of_other_servers_are_read)
{
    static const struct {
        const char *value, *dumps[4];
        size_t size;
    } known[] = {
        {"hello",
         {"\x00\x05hello\x0a\x00\x63\x72\xdf\x76\x65\x34\x20\x0a",
          "\x00\x05hello\x0b\x00\x0a\xad\x62\x05\x98\xab\xc9\x83",
          "\x00\x05hello\x0c\x00\xa8\x04\xeb\xb6\x9f\x1e\xbe\x43",
          "\x00\x05hello\x50\x00\xac\x58\x16\xe7\xfb\x66\x47\xfe"},
         17},
        {"-3000",
         {"\x00\xc1\x48\xf4\x0a\x00\x6e\xc0\xb4\x23\x14\xcd\x69\xf7",
          "\x00\xc1\x48\xf4\x0b\x00\x07\x1f\x09\x50\xe9\x52\x80\x7e",
          "\x00\xc1\x48\xf4\x0c\x00\xa5\xb6\x80\xe3\xee\xe7\xf7\xbe",
          "\x00\xc1\x48\xf4\x50\x00\xa1\xea\x7d\xb2\x8a\x9f\x0e\x03"},
         14},
        {"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
         "aaaaaaaaaaaa",
         {"\x00\xc3\x09\x40\x64\x01\x61\x61\xe0\x57\x00\x01\x61\x61\x0a\x00\xe8\xa3\xb5\x07\xb0\x6d"
          "\xf2\x71",
          "\x00\xc3\x09\x40\x64\x01\x61\x61\xe0\x57\x00\x01\x61\x61\x0b\x00\x81\x7c\x08\x74\x4d\xf2"
          "\x1b\xf8",
          "\x00\xc3\x09\x40\x64\x01\x61\x61\xe0\x57\x00\x01\x61\x61\x0c\x00\x23\xd5\x81\xc7\x4a\x47"
          "\x6c\x38",
          "\x00\xc3\x09\x40\x64\x01\x61\x61\xe0\x57\x00\x01\x61\x61\x50\x00\x27\x89\x7c\x96\x2e\x3f"
          "\x95\x85"},
         24},
    };
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        for (size_t j = 0; j < 4; j++) {
            struct base_builder value = empty();
            struct base_bytes dump = base_bytes_of(known[i].dumps[j], known[i].size);
            cr_assert_eq(router_dump_read(dump, 100, &value), ROUTER_DUMP_OK, "%zu, %zu", i, j);
            cr_assert(
                base_bytes_equal(base_builder_bytes(&value), base_bytes_text(known[i].value)));
            base_builder_fini(&value);
        }
    }
}

/* Later versions may write strings in another way. */
Test(router_dump, unknown_versions_are_refused)
{
    for (unsigned version = 0; version < 100; version++) {
        struct base_builder dump = empty(), value = empty();
        base_builder_append(&dump, base_bytes_of("\0\5hello", 7));
        base_put_le16(base_builder_grow(&dump, 2), (uint16_t)version);
        uint64_t crc = rdb_crc64(base_builder_bytes(&dump));
        base_put_le64(base_builder_grow(&dump, 8), crc);
        bool known = version <= 14 || version == 80 || version == 81;
        cr_assert_eq(router_dump_read(base_builder_bytes(&dump), 100, &value),
                     known ? ROUTER_DUMP_OK : ROUTER_DUMP_CHECKSUM, "%u", version);
        base_builder_fini(&dump);
        base_builder_fini(&value);
    }
}

Test(router_dump, any_changed_byte_is_found)
{
    struct base_builder dump = empty(), value = empty();
    router_dump_write(base_bytes_text("hello"), &dump);
    for (size_t size = 0; size < dump.size; size++)
        cr_assert_eq(router_dump_read(base_bytes_of(dump.data, size), 100, &value),
                     ROUTER_DUMP_CHECKSUM);
    for (size_t i = 0; i < dump.size; i++) {
        dump.data[i] ^= 1;
        cr_assert_eq(router_dump_read(base_builder_bytes(&dump), 100, &value),
                     ROUTER_DUMP_CHECKSUM);
        dump.data[i] ^= 1;
    }
    cr_assert_eq(value.size, 0);
    base_builder_fini(&dump);
    base_builder_fini(&value);
}
