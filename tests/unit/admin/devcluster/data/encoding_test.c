#include "admin/devcluster/data/encoding.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

/* UTF-16 needs no mark. Files that are not text are refused, although they may have TABs. */
Test(encoding, the_encoding_is_recognised)
{
    static const struct {
        const char *bytes;
        size_t size;
        bool is_text;
    } files[] = {
        {"k\tv", 3, true},
        {"k\0\t\0v\0", 6, true},
        {"\0k\0\t\0v", 6, true},
        {"\xff\xfe\0\0k\0\0\0\t\0\0\0v\0\0\0", 16, true},
        {"\xff\xfek\0\t\0v", 7, false},
        {"PK\3\4k\tv", 7, false},
        {"\x1f\x8bk\tv", 5, false},
    };
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        size_t size = files[i].size;
        uint8_t *text = memcpy(malloc(size), files[i].bytes, size);
        cr_assert_eq(admin_encoding_decode(&text, &size) == NULL, files[i].is_text, "file %zu", i);
        struct base_bytes plain = base_bytes_of(text, size);
        cr_assert_eq(base_bytes_equal(plain, base_bytes_text("k\tv")), files[i].is_text);
        free(text);
    }
}

Test(encoding, a_late_byte_of_another_encoding_is_found)
{
    static uint8_t text[10000];
    memset(text, 'a', sizeof(text));
    memcpy(text + 4095, "\xc3\xbc", 2);
    cr_assert(admin_encoding_is_utf8(base_bytes_of(text, sizeof(text))));
    text[9000] = 0xfc;
    cr_assert_not(admin_encoding_is_utf8(base_bytes_of(text, sizeof(text))));
}
