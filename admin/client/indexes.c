#include "admin/client/indexes.h"

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "lib/base/hex.h"

/* ---- Progress ---- */

static void shard_add(struct admin_indexes *indexes, const struct cluster_map *map,
                      const struct admin_replica_report *replica)
{
    indexes->shard_count++;
    indexes->rows += replica->index_rows;
    indexes->is_removing |= replica->removes_index;
    /* A node with another map means other indexes. */
    if (replica->indexes_version != map->indexes_version)
        return;
    for (size_t i = 0; i < replica->index_count && i < indexes->definitions.count; i++)
        indexes->filled[i] += replica->index_per_mille[i];
}

void admin_indexes_of(const struct admin_status *status, struct admin_indexes *ret_indexes)
{
    const struct cluster_map *map = status->map;
    *ret_indexes = (struct admin_indexes){0};
    if (map == NULL || map->indexes_version == 0)
        return;
    ret_indexes->definitions = map->indexes;
    for (size_t i = 1; i < map->group_count; i++)
        shard_add(ret_indexes, map, admin_status_shard(status, map->groups[i].id).size);
}

bool admin_index_is_ready(const struct admin_indexes *indexes, uint32_t at)
{
    return indexes->filled[at] >= (uint64_t)indexes->shard_count * ADMIN_INDEX_FILLED;
}

uint32_t admin_index_percent(const struct admin_indexes *indexes, uint32_t at)
{
    if (admin_index_is_ready(indexes, at))
        return 100;
    return (uint32_t)(indexes->filled[at] * 100 / ADMIN_INDEX_FILLED / indexes->shard_count);
}

void admin_indexes_json_add(json_t *json, const struct admin_indexes *indexes)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < indexes->definitions.count; i++) {
        json_t *index = admin_index_json(&indexes->definitions.list[i]);
        ADMIN_JSON_SET(index, "ready", admin_index_is_ready(indexes, i), "filled_percent",
                       admin_index_percent(indexes, i));
        json_array_append_new(list, index);
    }
    ADMIN_JSON_SET(json, "indexes", list, "index_rows", indexes->rows, "index_removal",
                   indexes->is_removing);
}

/* ---- Definitions ---- */

struct admin_text admin_prefix_spell(const struct wire_index *index)
{
    struct admin_text text = {""};
    for (size_t i = 0; i < index->prefix_size; i++) {
        uint8_t byte = index->prefix[i];
        bool is_plain =
            byte > ' ' && byte <= '~' && strchr("\\\"'`*?", byte) == NULL && (byte != '-' || i > 0);
        admin_text_add(&text, is_plain ? "%c" : "\\x%02x", byte);
    }
    return text;
}

const char *admin_prefix_parse(const char *text, struct wire_index *index)
{
    for (index->prefix_size = 0; *text != '\0'; text++) {
        uint8_t byte = (uint8_t)*text;
        if (byte == '*' || byte == '?')
            return "a prefix is no pattern: give user: for the keys user:*. If the names "
                   "themselves have * or ?, write \\x2a or \\x3f";
        if (byte == '\\') {
            if (text[1] != 'x' ||
                !base_hex_read(base_bytes_of(text + 2, strnlen(text + 2, 2)), 1, &byte))
                return "a backslash in a prefix must begin \\xNN, the byte with two hexadecimal "
                       "digits; \\x5c is the backslash itself";
            text += 3;
        }
        if (index->prefix_size == WIRE_INDEX_PREFIX_MAX)
            return "a prefix has at most 128 bytes; its beginning serves the same scans";
        index->prefix[index->prefix_size++] = byte;
    }
    return NULL;
}

struct admin_text admin_index_text(const struct wire_index *index)
{
    const bool has_all = index->database == WIRE_INDEX_ALL_DATABASES;
    return admin_text("%s%s in %s", index->prefix_size > 0 ? "prefix " : "all keys",
                      admin_prefix_spell(index).text,
                      has_all ? "all databases" : admin_text("database %u", index->database).text);
}

json_t *admin_index_json(const struct wire_index *index)
{
    return ADMIN_JSON(
        "prefix", admin_prefix_spell(index).text, "database",
        admin_json_number(index->database != WIRE_INDEX_ALL_DATABASES, index->database));
}

bool admin_index_json_read(const json_t *json, struct wire_index *ret_index)
{
    const char *prefix = admin_json_get_text(json, "prefix");
    const json_t *database = json_object_get(json, "database");
    json_int_t number = json_integer_value(database);
    struct wire_index index = {.database = json_is_integer(database) ? (uint16_t)number
                                                                     : WIRE_INDEX_ALL_DATABASES};
    if (prefix == NULL || number < 0 || number >= BASE_DATABASES_MAX ||
        admin_prefix_parse(prefix, &index) != NULL)
        return false;
    *ret_index = index;
    return true;
}
