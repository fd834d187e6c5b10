#include "admin/devcluster/data/tsv.h"

#include <string.h>

/* A row while it is read. Without its quotes it is never longer, so `to` stays behind `from`. */
struct cursor {
    uint8_t *from, *to;
    const uint8_t *end;
    size_t line_count;
};

static bool ends_field(const uint8_t *at, const uint8_t *end)
{
    return at == end || *at == '\t' || *at == '\n';
}

/* Returns the closing quote of the field at `at`, or NULL if the field is not quoted. */
static const uint8_t *closing_quote(const uint8_t *at, const uint8_t *end)
{
    if (at == end || *at != '"')
        return NULL;
    for (at++; (at = memchr(at, '"', (size_t)(end - at))) != NULL; at += 2) {
        if (at + 1 == end || at[1] != '"')
            return ends_field(at + 1, end) ? at : NULL;
    }
    return NULL;
}

/* Whether a quoted text has several lines, and each but the first could be a row. Then two stray
 * quotes may enclose rows, which would be lost in silence. */
static bool may_enclose_rows(const uint8_t *at, const uint8_t *closing)
{
    bool found = false;
    for (at = memchr(at, '\n', (size_t)(closing - at)); at != NULL;) {
        const uint8_t *line = at + 1;
        at = memchr(line, '\n', (size_t)(closing - line));
        size_t size = (size_t)((at == NULL ? closing : at) - line);
        if (size > 0 && (line[0] == '\t' || memchr(line, '\t', size) == NULL))
            return false;
        found |= size > 0;
    }
    return found;
}

/* `closing` NULL: the field is not quoted. */
static void field_take(struct cursor *cursor, const uint8_t *closing)
{
    if (closing == NULL) {
        while (!ends_field(cursor->from, cursor->end))
            *cursor->to++ = *cursor->from++;
        return;
    }
    for (cursor->from++; cursor->from < closing; cursor->from++) {
        cursor->from += *cursor->from == '"';
        cursor->line_count += *cursor->from == '\n';
        *cursor->to++ = *cursor->from;
    }
    cursor->from++;
}

static bool has_field(const struct cursor *cursor)
{
    return cursor->from < cursor->end && *cursor->from == '\t';
}

const char *admin_tsv_read(uint8_t *at, const uint8_t *end, bool verbatim,
                           struct admin_tsv_row *ret_row)
{
    struct cursor cursor = {.from = at, .to = at, .end = end, .line_count = 1};
    const uint8_t *closing = verbatim ? NULL : closing_quote(at, end);
    bool key_is_quoted = closing != NULL;
    field_take(&cursor, closing);
    if (!has_field(&cursor))
        return "a TAB is missing between key and value";
    struct admin_tsv_row row = {.key = base_bytes_of(at, (size_t)(cursor.to - at)),
                                .is_quoted = key_is_quoted};
    const uint8_t *value = cursor.to + 1;
    for (size_t column = 0; has_field(&cursor); column++) {
        *cursor.to++ = *cursor.from++;
        closing = verbatim ? NULL : closing_quote(cursor.from, end);
        if (closing != NULL && !key_is_quoted && may_enclose_rows(cursor.from, closing))
            return "a quote begins here and ends in a later line that looks like a key and its "
                   "value. If the lines are one value, put the key in quotes too; if they are not, "
                   "pass --verbatim";
        const uint8_t *field = cursor.to;
        field_take(&cursor, closing);
        row.is_quoted |= closing != NULL;
        row.has_columns |= column > 0 && cursor.to > field;
        row.empty_columns = column > 0 && cursor.to == field ? row.empty_columns + 1 : 0;
    }
    row.value = base_bytes_of(value, (size_t)(cursor.to - value));
    row.line_count = cursor.line_count;
    row.next = cursor.from + (cursor.from < end);
    *ret_row = row;
    return NULL;
}
