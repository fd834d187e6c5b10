#include "lib/base/text.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#define BYTES(literal) base_bytes_of(literal, sizeof(literal) - 1)
#define MARK           "\xef\xbb\xbf"

/* `expected` NULL: the file is refused. The room is exact, so that a sanitizer sees a byte too many. */
static void expect(struct base_bytes file, enum base_text_kind kind, const char *expected)
{
    size_t size = 0;
    uint8_t *out = malloc(BASE_TEXT_ROOM(file.size));
    const char *flaw = base_text_read(file, kind, out, &size);
    cr_expect_eq(flaw == NULL, expected != NULL, "%s", flaw != NULL ? flaw : "no flaw");
    cr_expect(expected == NULL ||
                  base_bytes_equal(base_bytes_of(out, size), base_bytes_text(expected)),
              "got '%.*s', expected '%s'", (int)size, (const char *)out, expected);
    free(out);
}

Test(text, wide_encodings_become_utf8)
{
    expect(BYTES("\xff\xfek\0\r\0\n\0"), BASE_TEXT_WORDS, "k\n");
    expect(BYTES("\xfe\xff\0k\0\xfc\x20\xac"), BASE_TEXT_WORDS, "k\xc3\xbc\xe2\x82\xac");
    expect(BYTES("k\0v\0\x3d\xd8\x00\xde"), BASE_TEXT_VALUES, "kv\xf0\x9f\x98\x80");
    expect(BYTES("\0k\0v"), BASE_TEXT_VALUES, "kv");
    expect(BYTES("\xff\xfe\0\0k\0\0\0"), BASE_TEXT_WORDS, "k");
    expect(BYTES("\0\0\xfe\xff\0\1\xf6\0"), BASE_TEXT_WORDS, "\xf0\x9f\x98\x80");
    expect(BYTES("k\xfc"), BASE_TEXT_WORDS, "k\xfc");
    expect(base_bytes_of(NULL, 0), BASE_TEXT_WORDS, "");
}

Test(text, a_damaged_wide_file_is_refused)
{
    expect(BYTES("\xff\xfek\0v"), BASE_TEXT_WORDS, NULL);
    expect(BYTES("\xff\xfe\x3d\xd8"), BASE_TEXT_WORDS, NULL);
    expect(BYTES("\xff\xfe\x00\xde\x00\xde"), BASE_TEXT_WORDS, NULL);
    expect(BYTES("\0\0\xfe\xff\0\x11\0\0"), BASE_TEXT_WORDS, NULL);
}

/* The number of each line stays, so that errors name the right one. */
Test(text, words_lose_marks_and_blanks)
{
    expect(BYTES(MARK MARK "k \t\r\n" MARK "v\r\r\n\n w \x1a"), BASE_TEXT_WORDS, "k\nv\n\n w");
    expect(BYTES("# remark \r\rk\r\nv" MARK), BASE_TEXT_WORDS, "# remark\n\nk\nv" MARK);
}

Test(text, values_keep_blanks_and_inner_returns)
{
    expect(BYTES(MARK "k\rv \r\n"), BASE_TEXT_VALUES, "k\rv \n");
    expect(BYTES("k \r\rv\r"), BASE_TEXT_VALUES, "k \n\nv\n");
}
