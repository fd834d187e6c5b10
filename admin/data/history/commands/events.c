#include "admin/data/history/commands/events.h"

#include <inttypes.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <stdlib.h>

#include "admin/data/history/time/times.h"
#include "lib/base/hex.h"
#include "lib/collection/head.h"

static void base64_write(FILE *out, struct base_bytes bytes)
{
    uint8_t text[4 * 256 + 1];
    for (size_t at = 0, size; at < bytes.size; at += size) {
        size = bytes.size - at < 3 * 256 ? bytes.size - at : 3 * 256;
        fwrite(text, 1, (size_t)EVP_EncodeBlock(text, bytes.data + at, (int)size), out);
    }
}

/* JSON has only Unicode text, and some parsers end a string at a zero. Other bytes get a field of their own. */
static void bytes_write(FILE *out, const char *field, struct base_bytes bytes)
{
    const char *data = bytes.size > 0 ? (const char *)bytes.data : "";
    json_t *text = memchr(data, 0, bytes.size) == NULL ? json_stringn(data, bytes.size) : NULL;
    fprintf(out, ",\"%s%s", field, text != NULL ? "\":" : "_base64\":\"");
    if (text != NULL) {
        json_dumpf(text, out, JSON_ENCODE_ANY);
        json_decref(text);
        return;
    }
    base64_write(out, bytes);
    putc_unlocked('"', out);
}

static void event_begin(FILE *out, const char *event, uint64_t point)
{
    fprintf(out, "{\"event\":\"%s\",\"point\":%" PRIu64, event, point);
}

void admin_event_key_write(FILE *out, uint64_t point, uint8_t database, struct base_bytes name,
                           const struct move_row *row)
{
    event_begin(out, row->present ? "set" : "delete", point);
    fprintf(out, ",\"database\":%u", database);
    bytes_write(out, "key", name);
    if (row->present) {
        enum base_type type = row->is_head ? base_summary_type(collection_head_summary(row->value))
                                           : BASE_TYPE_STRING;
        fprintf(out, ",\"type\":\"%s\",\"expiry_ms\":", base_type_name(type));
        if (row->expiry_ms == 0)
            fputs("null", out);
        else
            fprintf(out, "%" PRIu64, row->expiry_ms);
    }
    if (row->present && !row->is_head)
        bytes_write(out, "value", row->value);
    fputs("}\n", out);
}

void admin_event_flush_write(FILE *out, uint64_t point, uint16_t database)
{
    event_begin(out, "flush", point);
    if (database == BASE_ALL_DATABASES)
        fputs(",\"database\":null}\n", out);
    else
        fprintf(out, ",\"database\":%u}\n", database);
}

void admin_event_swaps_write(FILE *out, uint64_t point, struct shard_database_table from,
                             const struct shard_database_table *to)
{
    for (unsigned database = 0; database < BASE_DATABASES_MAX; database++) {
        uint8_t other = shard_database_given(&from, shard_database_stored(to, (uint8_t)database));
        if (other == database)
            continue;
        shard_database_table_swap(&from, (uint8_t)database, other);
        event_begin(out, "swap", point);
        fprintf(out, ",\"databases\":[%u,%u]}\n", database, other);
    }
}

void admin_event_point_write(FILE *out, const char *event, const struct admin_history_head *head)
{
    event_begin(out, event, head->number);
    fprintf(out, ",\"time\":\"%s\",\"time_ms\":%" PRIu64,
            admin_history_utc_text(head->time_ms).text, head->time_ms);
    fprintf(out, ",\"cursor\":\"%" PRIu64 "_%016" PRIx64 "\"}\n", head->number, head->cut);
}

bool admin_event_cursor_read(const char *text, uint64_t *ret_point, uint64_t *ret_cut)
{
    enum { POINT_DIGITS_MAX = 12, CUT_DIGITS = 16 };
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > POINT_DIGITS_MAX || text[0] == '0' || text[digits] != '_')
        return false;
    const char *cut = text + digits + 1;
    if (!base_hex_is_lower(base_bytes_text(cut), CUT_DIGITS))
        return false;
    *ret_point = strtoull(text, NULL, 10);
    *ret_cut = strtoull(cut, NULL, 16);
    return true;
}
