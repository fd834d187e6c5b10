#include <criterion/criterion.h>

#include "lib/access/codec.h"
#include "tests/lib/counting.h"

#define KEY(first)  first "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
#define BYTES(text) base_bytes_of(text, sizeof(text) - 1)

/* Nodes have these bytes on their disks, so they never change. */
/* clang-format off */
static const char golden[] = "\x08\x07"
                             "\x12\x29\x0a\x20" KEY("\x01") "\x10\x05\x1a\x03ops"
                             "\x12\x29\x0a\x20" KEY("\xff") "\x10\x02\x1a\x03web"
                             "\x1a\x05\x12\x03off"
                             "\x1a\x0c\x0a\x03z\0e\x12\x05on ~*";
/* clang-format on */

static struct counting counting;
static struct access_record record;

static void set_up(void)
{
    access_record_init(&record, counting_init(&counting));
}

static void tear_down(void)
{
    access_record_fini(&record);
    counting_fini(&counting);
}

TestSuite(access_codec, .init = set_up, .fini = tear_down);

/* The stored bytes decode to what they stand for, and that encodes to the same bytes. */
Test(access_codec, golden_bytes_stay)
{
    cr_assert_eq(access_record_decode(BYTES(golden), &record), TORC_OK);
    cr_assert(record.version == 7 && record.key_count == 2 && record.user_count == 2);
    const struct access_key *key = access_record_find_key(&record, (const uint8_t *)KEY("\xff"));
    cr_assert(key->role == ACCESS_ROLE_READER && strcmp(key->name, "web") == 0);
    cr_assert_eq(access_record_find_key_name(&record, "ops")->role, ACCESS_ROLE_ADMIN);
    cr_assert_null(access_record_find_key(&record, (const uint8_t *)KEY("\x02")));
    cr_assert(base_bytes_equal(access_record_find_user(&record, BYTES(""))->rules, BYTES("off")));
    cr_assert(
        base_bytes_equal(access_record_find_user(&record, BYTES("z\0e"))->rules, BYTES("on ~*")));
    cr_assert_null(access_record_find_user(&record, BYTES("z")));
    struct base_builder bytes = base_builder_empty(record.allocator);
    access_record_encode(&record, &bytes);
    cr_assert(base_bytes_equal(base_builder_bytes(&bytes), BYTES(golden)));
    base_builder_fini(&bytes);
}

#define ROW(key, role, name) "\x12\x27\x0a\x20" KEY(key) "\x10" role "\x1a\x01" name

/* Bytes that break a rule leave the record as it was. */
Test(access_codec, a_broken_rule_is_refused)
{
    const struct base_bytes broken[] = {
        BYTES("\x08"),
        BYTES("\x1a\x00"),                                   /* A user at version 0. */
        BYTES("\x08\x01\x1a\x00\x1a\x00"),                   /* One user twice. */
        BYTES("\x08\x01\x12\x08\x0a\x01k\x10\x01\x1a\x01n"), /* A short key. */
        BYTES("\x08\x01" ROW("k", "\x64", "n")),             /* The cluster's role. */
        BYTES("\x08\x01" ROW("k", "\x01", "\n")),
        BYTES("\x08\x01" ROW("l", "\x01", "m") ROW("k", "\x01", "n")), /* The wrong order. */
        BYTES("\x08\x01" ROW("k", "\x01", "n") ROW("l", "\x01", "n")), /* One name twice. */
    };
    cr_assert_eq(access_record_decode(BYTES("\x08\x01" ROW("k", "\x01", "n")), &record), TORC_OK);
    cr_assert_eq(access_record_decode(BYTES(golden), &record), TORC_OK);
    for (size_t i = 0; i < sizeof(broken) / sizeof(broken[0]); i++) {
        cr_assert_eq(access_record_decode(broken[i], &record), TORC_MALFORMED, "case %zu", i);
        cr_assert_eq(record.version, 7);
    }
}
