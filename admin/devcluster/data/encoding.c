#include "admin/devcluster/data/encoding.h"

#include <errno.h>
#include <iconv.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/text.h"

static bool begins(const uint8_t *text, size_t size, const char *mark, size_t mark_size)
{
    return size >= mark_size && memcmp(text, mark, mark_size) == 0;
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
    struct base_bytes file = base_bytes_of(*text, *size);
    if (!base_text_is_wide(file))
        return container_flaw(*text, *size);
    uint8_t *decoded = malloc(BASE_TEXT_ROOM(file.size));
    TORC_ASSERT(decoded != NULL);
    const char *flaw = base_text_read(file, BASE_TEXT_VALUES, decoded, size);
    free(flaw == NULL ? *text : decoded);
    if (flaw == NULL)
        *text = decoded;
    return flaw;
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
