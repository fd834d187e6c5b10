#include "lib/base/text.h"

#include <errno.h>
#include <iconv.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"

#define MARK "\xef\xbb\xbf"

bool base_text_has_mark(struct base_bytes file)
{
    return file.size >= strlen(MARK) && memcmp(file.data, MARK, strlen(MARK)) == 0;
}

/* A parser would stop at a NUL, or take lines that end with CR alone for one line, such as one long comment. */
static bool is_text(iconv_t decoder, struct base_bytes line)
{
    wchar_t piece[64];
    char *in = (char *)(uintptr_t)line.data;
    bool good =
        memchr(line.data, '\0', line.size) == NULL && memchr(line.data, '\r', line.size) == NULL;
    while (good && line.size > 0) {
        char *out = (char *)piece;
        size_t room = sizeof(piece);
        good = iconv(decoder, &in, &line.size, &out, &room) != (size_t)-1 || errno == E2BIG;
    }
    explicit_bzero(piece, sizeof(piece)); /* The line may be a secret. */
    return good;
}

/* Any line may have a mark, since files are joined, such as the certificates of a chain. */
static struct base_bytes trimmed(struct base_bytes line, enum base_text_kind kind)
{
    const char *ends = kind == BASE_TEXT_WORDS ? "\r \t" : "\r";
    while (base_text_has_mark(line))
        line = base_bytes_of(line.data + strlen(MARK), line.size - strlen(MARK));
    while (line.size > 0 && memchr(ends, line.data[line.size - 1], strlen(ends)) != NULL)
        line.size--;
    return line;
}

const char *base_text_read(struct base_bytes file, enum base_text_kind kind, uint8_t *out,
                           size_t *ret_size)
{
    static thread_local char flaw[128];
    iconv_t decoder = iconv_open("WCHAR_T", "UTF-8");
    TORC_ASSERT(decoder != (iconv_t)-1); /* The C library has this conversion built in. */
    size_t size = 0, number = 0;
    bool good = true;
    for (size_t at = 0; good && at < file.size; number++) {
        const uint8_t *newline = memchr(file.data + at, '\n', file.size - at);
        size_t end = newline != NULL ? (size_t)(newline - file.data) : file.size;
        struct base_bytes line = trimmed(base_bytes_of(file.data + at, end - at), kind);
        good = is_text(decoder, line);
        memmove(out + size, line.data, line.size);
        size += line.size;
        if (newline != NULL)
            out[size++] = '\n';
        at = end + 1;
    }
    iconv_close(decoder);
    if (good) {
        *ret_size = size;
        return NULL;
    }
    snprintf(flaw, sizeof(flaw),
             "line %zu is not UTF-8 text; save the file as UTF-8, with LF or CRLF line endings",
             number);
    return flaw;
}
