/*
 * Hashes whose fields expire, in the forms of router/rdb/value.c. Redis 8.8 wrote the samples of the forms 24 and 25,
 * and Valkey 9.1 that of its form 22. No server wrote those of the previews.
 */
#include <criterion/criterion.h>

#include "lib/collection/fields.h"
#include "router/rdb/value.h"
#include "tests/lib/counting.h"

#define BYTES(text) base_bytes_of(text, sizeof(text) - 1)

/* In each sample, the field h expires at FIRST_MS, f 16 ms later, and g never. */
#define FIRST_MS (UINT64_C(1) << 41)
#define FIRST    "\0\0\0\0\0\2\0\0"
#define SECOND   "\x10\0\0\0\0\2\0\0"
#define NEVER    "\xff\xff\xff\xff\xff\xff\xff\xff"
#define TABLE    "\x18" FIRST "\3\1\1h\xc0\1\x11\1f\1v\0\1g\1w"
#define VALKEY   "\x16\3\1f\1v" SECOND "\1g\1w" NEVER "\1h\xc0\1" FIRST
#define LISTPACK                                                                                   \
    "\x2e\x2e\0\0\0\x09\0\x81h\2\1\1\xf4" FIRST "\x09\x81\x66\2\x81v\2\xf4" SECOND                 \
    "\x09\x81g\2\x81w\2\0\1\xff"

static struct counting counting;
static struct collection hash;
static struct base_builder out;

static enum rdb_status hash_read(struct base_bytes bytes, unsigned version,
                                 struct collection_clock *clock)
{
    struct rdb_input input = {.rest = bytes, .room = 4096};
    out = base_builder_empty(counting_init(&counting));
    collection_init(&hash, &(struct collection_config){.allocator = out.allocator,
                                                       .value_size_max = 100,
                                                       .page_size = COLLECTION_PAGE_SIZE,
                                                       .clock = clock});
    rdb_value_read(&input, rdb_form_of((uint8_t)rdb_big_endian_read(&input, 1), version), &hash);
    if (rdb_input_is_ok(&input))
        (void)collection_fields_end(&hash);
    return input.status;
}

static void hash_drop(void)
{
    collection_fini(&hash);
    base_builder_fini(&out);
    counting_fini(&counting);
}

static uint64_t expiry_of(const char *name)
{
    return collection_field_expiry(&hash, base_bytes_text(name));
}

static void expect_out(struct base_bytes expected)
{
    cr_assert(hash.trouble == TORC_OK && base_bytes_equal(base_builder_bytes(&out), expected));
    out.size = 0;
}

/* No part of a sample is a value. */
Test(rdb_timed_fields, each_form_has_the_same_expiries)
{
    const struct {
        struct base_bytes bytes;
        unsigned version;
    } samples[] = {
        {BYTES(TABLE), RDB_VERSION_MAX},
        {BYTES("\x19" SECOND LISTPACK), RDB_VERSION_MAX},
        {BYTES(VALKEY), RDB_VERSION_VALKEY_MIN},
        {BYTES("\x17" LISTPACK), RDB_VERSION_TIMED},
        {BYTES("\x16\3\x81\0\0\2\0\0\0\0\0\1h\xc0\1\x81\0\0\2\0\0\0\0\x10\1f\1v\0\1g\1w"),
         RDB_VERSION_TIMED},
    };
    for (size_t i = 0; i < sizeof(samples) / sizeof(samples[0]); i++) {
        for (size_t size = 0; size < samples[i].bytes.size; size++) {
            cr_assert_eq(
                hash_read(base_bytes_of(samples[i].bytes.data, size), samples[i].version, NULL),
                RDB_MALFORMED);
            hash_drop();
        }
        cr_assert_eq(hash_read(samples[i].bytes, samples[i].version, NULL), RDB_OK, "%zu", i);
        cr_assert(expiry_of("h") == FIRST_MS && expiry_of("f") == FIRST_MS + 16, "%zu", i);
        cr_assert(expiry_of("g") == 0 && collection_count(&hash) == 3, "%zu", i);
        hash_drop();
    }
}

Test(rdb_timed_fields, the_writer_gives_the_bytes_of_the_servers)
{
    cr_assert_eq(hash_read(BYTES(TABLE), RDB_VERSION_MAX, NULL), RDB_OK);
    cr_assert_eq(rdb_value_write(&hash, &out), RDB_VERSION_TIMED);
    expect_out(BYTES(TABLE));
    hash_drop();
    cr_assert_eq(hash_read(BYTES(VALKEY), RDB_VERSION_VALKEY_MIN, NULL), RDB_OK);
    unsigned form = rdb_form_written(&hash, RDB_VERSION_VALKEY_MIN);
    rdb_byte_write(&out, (uint8_t)form);
    rdb_value_write_draining(&hash, form, &out, NULL, NULL);
    expect_out(BYTES(VALKEY));
    hash_drop();
}

/* When the last expiring field has gone, Redis 7.0 loads the payload again. */
Test(rdb_timed_fields, times_are_converted_and_expired_fields_left_out)
{
    struct collection_clock clock = {.now_ms = 5000, .judged_ms = 5000, .ahead_ms = 3000};
    cr_assert_eq(hash_read(BYTES(TABLE), RDB_VERSION_MAX, &clock), RDB_OK);
    cr_assert_eq(expiry_of("h"), FIRST_MS + 3000);
    (void)rdb_value_write(&hash, &out);
    expect_out(BYTES(TABLE));
    clock.now_ms = clock.judged_ms = FIRST_MS + 3000;
    cr_assert_eq(rdb_value_write(&hash, &out), RDB_VERSION_TIMED);
    expect_out(BYTES("\x18" FIRST "\2\x11\1f\1v\0\1g\1w"));
    clock.now_ms = clock.judged_ms = FIRST_MS + 3016;
    cr_assert_eq(rdb_value_write(&hash, &out), RDB_VERSION_WRITTEN);
    expect_out(BYTES("\4\1\1g\1w"));
    hash_drop();
    cr_assert_eq(hash_read(BYTES(TABLE), RDB_VERSION_MAX, &clock), RDB_OK);
    cr_assert(collection_count(&hash) == 1 && !collection_is_timed(&hash));
    hash_drop();
}

Test(rdb_timed_fields, extreme_times_neither_wrap_nor_mean_never)
{
    cr_assert_eq(
        hash_read(BYTES("\x16\2\1a\1x\0\0\0\0\0\0\0\0\1b\1x\xff\xff\xff\xff\xff\xff\xff\x7f"),
                  RDB_VERSION_VALKEY_MIN, NULL),
        RDB_OK);
    cr_assert(expiry_of("a") == 1 && expiry_of("b") == COLLECTION_EXPIRY_MS_MAX);
    hash_drop();
    cr_assert_eq(hash_read(BYTES("\x18" NEVER "\1\2\1a\1x"), RDB_VERSION_MAX, NULL), RDB_OK);
    cr_assert_eq(expiry_of("a"), COLLECTION_EXPIRY_MS_MAX);
    hash_drop();
    cr_assert_eq(hash_read(BYTES("\x18\0\0\0\0\0\0\0\0\1\1\1a\1x"), RDB_VERSION_MAX, NULL), RDB_OK);
    cr_assert_eq(expiry_of("a"), 1);
    hash_drop();
}

Test(rdb_timed_fields, refuses_what_no_server_writes)
{
    const struct base_bytes values[] = {
        BYTES("\x16\0"),                                       /* No field. */
        BYTES("\x16\2\1a\1x" FIRST "\1a\1y" NEVER),            /* A field twice. */
        BYTES("\x16\1\1a\1x\xfe\xff\xff\xff\xff\xff\xff\xff"), /* The time -2. */
        BYTES(TABLE),                                          /* A form of Redis. */
    };
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        cr_assert_eq(hash_read(values[i], RDB_VERSION_VALKEY_MIN, NULL), RDB_MALFORMED, "%zu", i);
        hash_drop();
    }
}
