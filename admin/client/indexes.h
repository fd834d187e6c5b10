/*
 * admin/client/indexes -- the indexes of names of a cluster: how far the shards have filled them, and how people and
 * programs see a definition.
 */
#ifndef TORC_ADMIN_CLIENT_INDEXES_H
#define TORC_ADMIN_CLIENT_INDEXES_H

#include <jansson.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "lib/wire/indexes.h"

enum { ADMIN_INDEX_FILLED = 1000 };

/* For --help. */
#define ADMIN_INDEXES_JSON_HELP                                                                    \
    "  indexes[]   the indexes of names: prefix, database (null: all), ready, filled_percent\n"    \
    "  index_rows, index_removal   the rows of all indexes in one replica of each shard, and\n"    \
    "              whether some belong to a removed index\n"

struct admin_indexes {
    struct wire_indexes definitions;
    uint32_t shard_count;
    /* For each index: the sum over the shards of the per mille that each has filled. */
    uint64_t filled[WIRE_INDEXES_MAX];
    uint64_t rows;
    bool is_removing;
};

/* A shard of which no replica answers counts as not filled. Without a map there are no indexes. */
void admin_indexes_of(const struct admin_status *status, struct admin_indexes *ret_indexes);
bool admin_index_is_ready(const struct admin_indexes *indexes, uint32_t at);
/* 100 only if the index is ready. */
uint32_t admin_index_percent(const struct admin_indexes *indexes, uint32_t at);
/* Sets the fields of ADMIN_INDEXES_JSON_HELP. */
void admin_indexes_json_add(json_t *json, const struct admin_indexes *indexes);

/* Returns the prefix as `torc-admin index` takes it. It has \xNN for each byte that a terminal,
 * a shell or the reader might take for something else. */
struct admin_text admin_prefix_spell(const struct wire_index *index);
/* Sets the prefix of the index. Returns NULL, or what is wrong with the text (static memory). */
const char *admin_prefix_parse(const char *text, struct wire_index *index);
/* Returns "prefix user: in database 2" or the like. */
struct admin_text admin_index_text(const struct wire_index *index);

/* An object with the fields prefix and database. */
json_t *admin_index_json(const struct wire_index *index);
bool admin_index_json_read(const json_t *json, struct wire_index *ret_index);

#endif /* TORC_ADMIN_CLIENT_INDEXES_H */
