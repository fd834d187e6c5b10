#include <criterion/criterion.h>

#include "lib/base/key.h"
#include "ring/token.h"

/* Also a name that looks like a key of another database comes back as it was, and has one token. */
Test(key, database_and_name_come_back)
{
    const char *const names[] = {"a", "{tag}a", BASE_KEY_MARK, BASE_KEY_MARK "k\001a"};
    uint8_t bytes[64], first[64];
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct base_bytes name = base_bytes_text(names[i]);
        for (unsigned database = 0; database < BASE_DATABASES_MAX; database++) {
            struct base_bytes key = base_key_write(bytes, (uint8_t)database, name);
            struct base_key read = base_key_read(key);
            cr_assert(read.kind == BASE_KEY_NAMED && read.database == database &&
                      base_bytes_equal(read.name, name));
            cr_assert_eq(ring_token(key, 12), ring_token(base_key_write(first, 0, name), 12));
        }
    }
}

/* Stored data has these bytes. */
Test(key, forms_stay)
{
    uint8_t bytes[64];
    cr_assert_eq(base_key_write(bytes, 0, base_bytes_text("x")).size, 1);
    cr_assert(base_bytes_equal(base_key_write(bytes, 3, base_bytes_text("x")),
                               base_bytes_text("\xfftorc\x9e\x1c\xd3\x87\xf6\x05\xb2k\003x")));
    cr_assert_eq(ring_token(base_key_table_write(bytes, UINT64_C(5) << 52), 12), UINT64_C(5) << 52);
    cr_assert_eq(base_key_read(base_bytes_of(BASE_KEY_MARK "k\0x", 15)).kind, BASE_KEY_INVALID);
}

/* Stored data has these bytes too. No client's key can be taken for such a row. */
Test(key, code_is_in_no_database)
{
    uint8_t bytes[64], named[64];
    struct base_bytes key = base_key_code_write(bytes, base_bytes_text("x"));
    cr_assert(base_bytes_equal(key, base_bytes_of(BASE_KEY_MARK "c\0x", BASE_KEY_HEAD_SIZE + 1)));
    cr_assert_eq(base_key_read(key).kind, BASE_KEY_CODE);
    cr_assert_eq(base_key_read(base_key_write(named, 0, key)).kind, BASE_KEY_NAMED);
}
