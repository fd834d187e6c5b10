#include "devcluster/data/encoding.h"

#include <errno.h>
#include <iconv.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

static bool begins(const uint8_t *text, size_t size, const char *mark, size_t mark_size)
{
    return size >= mark_size && memcmp(text, mark, mark_size) == 0;
}

/* Returns iconv's name of UTF-16 or UTF-32, or NULL. Without a byte order mark, UTF-16 shows in the
 * zero bytes of its first two letters. */
static const char *wide_encoding_of(const uint8_t *text, size_t size)
{
    if (begins(text, size, "\xff\xfe\0\0", 4))
        return "UTF-32LE";
    if (begins(text, size, "\0\0\xfe\xff", 4))
        return "UTF-32BE";
    if (begins(text, size, "\xff\xfe", 2))
        return "UTF-16LE";
    if (begins(text, size, "\xfe\xff", 2))
        return "UTF-16BE";
    if (size < 4 || size % 2 != 0)
        return NULL;
    if (text[0] != 0 && text[1] == 0 && text[2] != 0 && text[3] == 0)
        return "UTF-16LE";
    return text[0] == 0 && text[1] != 0 && text[2] == 0 && text[3] != 0 ? "UTF-16BE" : NULL;
}

static const char *container_flaw(const uint8_t *text, size_t size)
{
    if (begins(text, size, "PK\3\4", 4) || begins(text, size, "\xd0\xcf\x11\xe0", 4))
        return "this is a spreadsheet or a zip archive, not text; save it as \"Text (tab "
               "delimited)\", or unpack it";
    if (begins(text, size, "\x1f\x8b", 2) || begins(text, size, "\x28\xb5\x2f\xfd", 4) ||
        begins(text, size, "\xfd\x37zXZ", 5))
        return "this file is compressed; unpack it first";
    return NULL;
}

const char *admin_encoding_decode(uint8_t **text, size_t *size)
{
    const char *name = wide_encoding_of(*text, *size);
    if (name == NULL)
        return container_flaw(*text, *size);
    iconv_t converter = iconv_open("UTF-8", name);
    if (converter == (iconv_t)-1)
        return "this machine cannot decode UTF-16 and UTF-32; save the file as UTF-8";
    size_t room = 2 * *size; /* Two bytes become at most three. */
    size_t in_left = *size, out_left = room;
    uint8_t *decoded = malloc(room);
    TORC_ASSERT(decoded != NULL);
    char *in = (char *)*text, *out = (char *)decoded;
    bool good = iconv(converter, &in, &in_left, &out, &out_left) != (size_t)-1;
    iconv_close(converter);
    free(good ? *text : decoded);
    if (!good)
        return "this file begins as UTF-16 or UTF-32, but is cut off or damaged; save it again as "
               "UTF-8";
    *text = decoded;
    *size = room - out_left;
    return NULL;
}

/* Files that were joined have a mark in the middle. And a program that writes CR LF to a text file on
 * Windows gets CR CR LF. */
size_t admin_encoding_tidy(uint8_t *text, size_t size)
{
    size_t to = 0;
    bool only_cr = memchr(text, '\n', size) == NULL;
    for (size_t from = 0; from < size; from++) {
        if ((to == 0 || text[to - 1] == '\n') &&
            begins(text + from, size - from, "\xef\xbb\xbf", 3)) {
            from += 2;
            continue;
        }
        while (text[from] == '\n' && to > 0 && text[to - 1] == '\r')
            to--;
        text[to++] = text[from] == '\r' && only_cr ? '\n' : text[from];
    }
    return to;
}

bool admin_encoding_is_utf8(struct base_bytes text)
{
    iconv_t converter = iconv_open("UTF-8", "UTF-8");
    if (converter == (iconv_t)-1)
        return true;
    char *in = (char *)(uintptr_t)text.data;
    bool good = true;
    while (good && text.size > 0) {
        char piece[4096], *out = piece;
        size_t out_left = sizeof(piece);
        good = iconv(converter, &in, &text.size, &out, &out_left) != (size_t)-1 || errno == E2BIG;
    }
    iconv_close(converter);
    return good;
}
