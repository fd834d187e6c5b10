#include "lib/base/text.h"

#define UTF8_MARK "\xef\xbb\xbf"

enum {
    SURROGATE_HIGH = 0xd800,
    SURROGATE_LOW = 0xdc00,
    SURROGATE_END = 0xe000,
    CHARACTER_MAX = 0x10ffff,
    CTRL_Z = 0x1a,
};

static bool begins(struct base_bytes file, const char *mark, size_t mark_size)
{
    return file.size >= mark_size && memcmp(file.data, mark, mark_size) == 0;
}

/* ---- Encodings ---- */

struct encoding {
    size_t unit_size; /* 1: the file is not wide. */
    bool is_big_endian;
};

/* Without a byte order mark, UTF-16 shows in the zero bytes of its first two letters. */
static struct encoding encoding_of(struct base_bytes file)
{
    const uint8_t *at = file.data;
    if (begins(file, "\xff\xfe\0\0", 4) || begins(file, "\0\0\xfe\xff", 4))
        return (struct encoding){4, at[0] == 0};
    if (begins(file, "\xff\xfe", 2) || begins(file, "\xfe\xff", 2))
        return (struct encoding){2, at[0] == 0xfe};
    if (file.size >= 4 && file.size % 2 == 0 && (at[0] == 0) != (at[1] == 0) &&
        (at[2] == 0) == (at[0] == 0) && (at[3] == 0) == (at[1] == 0))
        return (struct encoding){2, at[0] == 0};
    return (struct encoding){1, false};
}

bool base_text_is_wide(struct base_bytes file)
{
    return encoding_of(file).unit_size > 1;
}

bool base_text_has_mark(struct base_bytes file)
{
    return begins(file, UTF8_MARK, strlen(UTF8_MARK));
}

/* Takes a unit off the front. UINT32_MAX: there is no whole one. */
static uint32_t unit_take(struct base_bytes *rest, struct encoding encoding)
{
    size_t size = encoding.unit_size;
    uint32_t unit = 0;
    if (rest->size < size)
        return UINT32_MAX;
    for (size_t i = 0; i < size; i++)
        unit = unit << 8 | rest->data[encoding.is_big_endian ? i : size - 1 - i];
    *rest = base_bytes_of(rest->data + size, rest->size - size);
    return unit;
}

/* A result above CHARACTER_MAX: the units make no character. */
static uint32_t character_take(struct base_bytes *rest, struct encoding encoding)
{
    uint32_t first = unit_take(rest, encoding);
    if (first < SURROGATE_HIGH || first >= SURROGATE_END)
        return first;
    uint32_t second = unit_take(rest, encoding);
    if (encoding.unit_size != 2 || first >= SURROGATE_LOW || second < SURROGATE_LOW ||
        second >= SURROGATE_END)
        return UINT32_MAX;
    return 0x10000 + ((first - SURROGATE_HIGH) << 10) + (second - SURROGATE_LOW);
}

/* Returns the number of bytes. */
static size_t utf8_write(uint32_t character, uint8_t *out)
{
    static const uint8_t leads[] = {0, 0, 0xc0, 0xe0, 0xf0};
    size_t size = character < 0x80 ? 1 : character < 0x800 ? 2 : character < 0x10000 ? 3 : 4;
    for (size_t i = size - 1; i > 0; i--, character >>= 6)
        out[i] = (uint8_t)(0x80 | (character & 0x3f));
    out[0] = (uint8_t)(leads[size] | character);
    return size;
}

/* ---- Lines ---- */

static size_t without_blanks(const uint8_t *text, size_t size, enum base_text_kind kind)
{
    while (kind == BASE_TEXT_WORDS && size > 0 && (text[size - 1] == ' ' || text[size - 1] == '\t'))
        size--;
    return size;
}

/* Files that were joined have a mark in the middle. And a program that writes CR LF to a text file on
 * Windows gets CR CR LF. */
size_t base_text_tidy(uint8_t *text, size_t size, enum base_text_kind kind)
{
    size_t to = 0;
    bool cr_ends_line = kind == BASE_TEXT_WORDS || size == 0 || memchr(text, '\n', size) == NULL;
    if (kind == BASE_TEXT_WORDS && size > 0 && text[size - 1] == CTRL_Z)
        size--;
    for (size_t from = 0; from < size;) {
        size_t end = from;
        while (end < size && text[end] == '\r')
            end++;
        if (end < size && text[end] == '\n') {
            to = without_blanks(text, to, kind);
            text[to++] = '\n';
            from = end + 1;
        } else if (end > from) {
            to = without_blanks(text, to, kind);
            memset(text + to, cr_ends_line ? '\n' : '\r', end - from);
            to += end - from;
            from = end;
        } else if ((to == 0 || text[to - 1] == '\n') &&
                   base_text_has_mark(base_bytes_of(text + from, size - from))) {
            from += strlen(UTF8_MARK);
        } else {
            text[to++] = text[from++];
        }
    }
    return without_blanks(text, to, kind);
}

const char *base_text_read(struct base_bytes file, enum base_text_kind kind, uint8_t *out,
                           size_t *ret_size)
{
    struct encoding encoding = encoding_of(file);
    size_t size = encoding.unit_size == 1 ? file.size : 0;
    if (size > 0)
        memcpy(out, file.data, size);
    while (encoding.unit_size > 1 && file.size > 0) {
        uint32_t character = character_take(&file, encoding);
        if (character > CHARACTER_MAX)
            return "this file begins as UTF-16 or UTF-32, but is cut off or damaged; save it again "
                   "as UTF-8";
        size += utf8_write(character, out + size);
    }
    *ret_size = base_text_tidy(out, size, kind);
    return NULL;
}
