#include "admin/data/backup/compare.h"

#include "lib/base/minmax.h"
#include "lib/collection/bundle.h"
#include "lib/collection/head.h"

enum {
    SHOWN_SIZE = 40,
    STRING_SIZE_MIN =
        1024, /* The cluster's string is read if it is not longer than this, or than the backup's. */
    HEAD_ID_AT = 4, /* The shard chooses the id (lib/collection/head.h). */
    HEAD_ID_END = 12,
};

struct value {
    bool is_collection;
    struct base_bytes bytes; /* The string, or the head. */
};

struct wire_op admin_compare_read(const struct admin_record *record)
{
    return (struct wire_op){
        .type = WIRE_OP_FETCH,
        .flags = WIRE_OP_FIELDS | WIRE_OP_LONG,
        .key = record->key,
        .a = 1, /* No key has this version, so no pages come. */
        .b = base_max(record->is_collection ? 0 : record->value.size, STRING_SIZE_MIN)};
}

static struct value value_of(bool is_collection, struct base_bytes bytes)
{
    struct collection_bundle bundle;
    if (is_collection)
        bytes = collection_bundle_read(bytes, &bundle) ? bundle.head : base_bytes_of("", 0);
    return (struct value){is_collection, bytes};
}

static struct value value_found(const struct torc_result *found)
{
    return value_of(found->number == WIRE_RESULT_COLLECTION,
                    base_bytes_of(found->bytes.data, found->bytes.size));
}

static bool has_same_contents(struct value a, struct value b)
{
    if (a.is_collection != b.is_collection || a.bytes.size != b.bytes.size)
        return false;
    if (!a.is_collection)
        return base_bytes_equal(a.bytes, b.bytes);
    return a.bytes.size > HEAD_ID_END && !collection_head_may_have_pages(a.bytes) &&
           memcmp(a.bytes.data, b.bytes.data, HEAD_ID_AT) == 0 &&
           memcmp(a.bytes.data + HEAD_ID_END, b.bytes.data + HEAD_ID_END,
                  a.bytes.size - HEAD_ID_END) == 0;
}

bool admin_compare_is_same(const struct admin_record *record, const struct torc_result *found)
{
    return found->kind == TORC_RESULT_BYTES && found->expiry_ms == record->expiry_ms &&
           has_same_contents(value_of(record->is_collection, record->value), value_found(found));
}

static struct admin_text value_text(struct value value)
{
    if (value.is_collection) {
        const uint64_t summary = collection_head_summary(value.bytes);
        return admin_text("a %s of %s", base_type_name(base_summary_type(summary)),
                          admin_bytes(base_summary_size(summary)).text);
    }
    if (value.bytes.size <= SHOWN_SIZE)
        return admin_text("\"%s\"", admin_escaped(value.bytes).text);
    return admin_text("\"%s\"... (%s)",
                      admin_escaped(base_bytes_of(value.bytes.data, SHOWN_SIZE)).text,
                      admin_bytes(value.bytes.size).text);
}

struct admin_text admin_compare_text(const struct admin_record *record,
                                     const struct torc_result *found)
{
    const struct value then = value_of(record->is_collection, record->value),
                       now = value_found(found);
    if (found->kind != TORC_RESULT_BYTES)
        return admin_text("is %s, was %s",
                          found->status == TORC_NOT_FOUND ? "absent" : "a larger string",
                          value_text(then).text);
    if (has_same_contents(then, now))
        return admin_text("has another expiry");
    const bool is_unsure =
        then.is_collection && collection_head_may_have_pages(then.bytes) && now.is_collection &&
        collection_head_summary(then.bytes) == collection_head_summary(now.bytes);
    return admin_text("is %s, was %s", value_text(now).text,
                      is_unsure ? "as large, and is too large to compare" : value_text(then).text);
}
