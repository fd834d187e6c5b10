#include "router/command/key/dump.h"

#include "router/rdb/crc64.h"
#include "router/rdb/file.h"

enum { FOOTER_SIZE = 10 };

static uint64_t checksum_of(struct base_bytes bytes, struct collection_pace *pace)
{
    uint64_t crc = 0;
    for (size_t at = 0; at < bytes.size; at += COLLECTION_PIECE_SIZE) {
        size_t size =
            bytes.size - at < COLLECTION_PIECE_SIZE ? bytes.size - at : COLLECTION_PIECE_SIZE;
        if (collection_pace_spend(pace, size))
            crc = rdb_crc64_extend(crc, base_bytes_of(bytes.data + at, size));
    }
    return crc;
}

/* ---- Writing ---- */

static void footer_write(struct base_builder *out, size_t begin, unsigned version,
                         struct collection_pace *pace)
{
    base_put_le16(base_builder_grow(out, 2), (uint16_t)version);
    uint64_t crc = checksum_of(base_bytes_of(out->data + begin, out->size - begin), pace);
    base_put_le64(base_builder_grow(out, 8), crc);
}

void router_dump_write(struct base_bytes value, struct base_builder *out)
{
    size_t begin = out->size;
    rdb_byte_write(out, RDB_FORM_STRING);
    rdb_string_write_exact(out, value);
    footer_write(out, begin, RDB_VERSION_WRITTEN, NULL);
}

void router_dump_write_collection(struct collection *collection, struct base_builder *out)
{
    size_t begin = out->size;
    unsigned version = rdb_value_write(collection, out);
    footer_write(out, begin, version, collection->config.pace);
}

void router_dump_seal(struct base_builder *out)
{
    footer_write(out, 0 /* begin */, RDB_VERSION_WRITTEN, NULL);
}

/* ---- Reading ---- */

static bool is_known(uint16_t version)
{
    return version <= RDB_VERSION_MAX ||
           (version >= RDB_VERSION_VALKEY_MIN && version <= RDB_VERSION_VALKEY_MAX);
}

static bool footer_holds(struct base_bytes dump, struct collection_pace *pace)
{
    if (dump.size < FOOTER_SIZE)
        return false;
    const uint8_t *footer = dump.data + dump.size - FOOTER_SIZE;
    return is_known(base_get_le16(footer)) &&
           checksum_of(base_bytes_of(dump.data, dump.size - 8), pace) == base_get_le64(footer + 2);
}

bool router_dump_unseal(struct base_bytes dump, struct base_bytes *ret_content)
{
    if (!footer_holds(dump, NULL))
        return false;
    *ret_content = base_bytes_of(dump.data, dump.size - FOOTER_SIZE);
    return true;
}

/* As in Redis, the value may reach into the footer, and bytes behind the value are ignored. */
static struct rdb_input input_of(struct base_bytes dump, size_t size_max)
{
    return (struct rdb_input){.rest = base_bytes_of(dump.data + 1, dump.size - 1),
                              .room = size_max};
}

static enum router_dump_status status_of(const struct rdb_input *input)
{
    static const enum router_dump_status statuses[] = {
        [RDB_OK] = ROUTER_DUMP_OK,
        [RDB_MALFORMED] = ROUTER_DUMP_FORMAT,
        [RDB_TOO_LARGE] = ROUTER_DUMP_TOO_LARGE,
    };
    return statuses[input->status];
}

enum router_dump_status router_dump_read(struct base_bytes dump, size_t size_max,
                                         struct base_builder *value)
{
    if (!footer_holds(dump, NULL))
        return ROUTER_DUMP_CHECKSUM;
    struct rdb_input input = input_of(dump, size_max);
    if (rdb_input_expect(&input, dump.data[0] == RDB_FORM_STRING))
        rdb_string_append(&input, value);
    return status_of(&input);
}

bool router_dump_has_collection(struct base_bytes dump)
{
    return dump.size > 0 && dump.data[0] != RDB_FORM_STRING &&
           rdb_form_type(dump.data[0]) != BASE_TYPE_NONE;
}

enum router_dump_status router_dump_read_collection(struct base_bytes dump, size_t size_max,
                                                    struct collection *collection)
{
    if (!footer_holds(dump, collection->config.pace))
        return ROUTER_DUMP_CHECKSUM;
    struct rdb_input input = input_of(dump, size_max);
    uint16_t version = base_get_le16(dump.data + dump.size - FOOTER_SIZE);
    rdb_value_read(&input, rdb_form_of(dump.data[0], version), collection);
    return status_of(&input);
}
