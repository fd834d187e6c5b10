#include "lib/base/text.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#define BYTES(literal) base_bytes_of(literal, sizeof(literal) - 1)
#define MARK           "\xef\xbb\xbf"

/* Reads in place. The room is exact, so that a sanitizer sees a byte too many. */
static void expect(struct base_bytes file, enum base_text_kind kind, const char *expected)
{
    size_t size = 0;
    uint8_t *text = memcpy(malloc(file.size), file.data, file.size);
    const char *flaw = base_text_read(base_bytes_of(text, file.size), kind, text, &size);
    cr_assert_null(flaw, "%s", flaw);
    cr_expect(base_bytes_equal(base_bytes_of(text, size), base_bytes_text(expected)),
              "got '%.*s', expected '%s'", (int)size, (const char *)text, expected);
    free(text);
}

static void expect_refusal(struct base_bytes file, const char *line)
{
    uint8_t text[512];
    size_t size;
    const char *flaw = base_text_read(file, BASE_TEXT_WORDS, text, &size);
    cr_assert_not_null(flaw);
    cr_expect(strstr(flaw, line) == flaw && strstr(flaw, "save the file as UTF-8"), "%s", flaw);
}

Test(text, anything_but_utf8_lines_is_refused)
{
    char long_line[300];
    memset(long_line, 'a', sizeof(long_line));
    long_line[sizeof(long_line) - 1] = '\xc3'; /* Half of a character. */
    expect_refusal(base_bytes_of(long_line, sizeof(long_line)), "line 1 ");
    expect_refusal(BYTES("\xff\xfek\0\r\0\n\0"), "line 1 ");
    expect_refusal(BYTES("k\0v\0"), "line 1 ");
    expect_refusal(BYTES("k\n\n# gr\xfcn\n"), "line 3 ");
    expect_refusal(BYTES("k\n# remark\rv\r"), "line 2 ");
}

/* The number of each line stays, so that errors name the right one. */
Test(text, words_lose_marks_and_blanks)
{
    expect(BYTES(MARK MARK "k \t\r\n" MARK "v\r\r\n\n w "), BASE_TEXT_WORDS, "k\nv\n\n w");
    expect(BYTES("\xc3\xbc\xf0\x9f\x98\x80" MARK), BASE_TEXT_WORDS,
           "\xc3\xbc\xf0\x9f\x98\x80" MARK);
    expect(BYTES(MARK), BASE_TEXT_WORDS, "");
}

Test(text, values_keep_blanks)
{
    expect(BYTES(MARK " k \r\nv\t\r"), BASE_TEXT_VALUES, " k \nv\t");
}
