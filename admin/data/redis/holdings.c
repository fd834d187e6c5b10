#include "admin/data/redis/holdings.h"

#include <inttypes.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "lib/base/hash.h"
#include "ring/cluster/settings.h"
#include "router/resp/empty_key.h"

enum { HASH_SIZE = 8, DATABASES_DEFAULT = 16 };

static const struct {
    const char *code, *text, *advice, *raising_command;
} lacks[RDB_LACK_COUNT] = {
    [RDB_LACK_KEY_SIZE] = {"key_size", "keys with a name above the limit", NULL,
                           "limits --key-size-max SIZE"},
    [RDB_LACK_VALUE_SIZE] = {"value_size", "keys with a string or an element above the limit", NULL,
                             "limits --value-size-max SIZE"},
    [RDB_LACK_DATABASE] = {"database", "keys in a database above 255", "MOVE them to a lower one"},
    [RDB_LACK_ARRAY] = {"array", "arrays", NULL},
    [RDB_LACK_MODULE_VALUE] = {"module_value", "keys with a module's type",
                               "--exclude PATTERN leaves keys out"},
    [RDB_LACK_FUNCTIONS] = {"functions", "libraries of functions",
                            "they need different names, and must load as in Redis 7.0. There may "
                            "be 1,024, of 1 MiB each and 8 MiB in all"},
};

/* ---- Counting ---- */

static void lack_add(struct admin_holdings *holdings, const struct rdb_entry *entry)
{
    struct admin_lacking *lacking = &holdings->lacks[entry->lack];
    holdings->lack_count++;
    lacking->count++;
    if (lacking->example_count == ADMIN_EXAMPLES_MAX || entry->name.size == 0)
        return;
    struct admin_example *example = &lacking->examples[lacking->example_count++];
    example->name_size =
        entry->name.size < sizeof(example->name) ? entry->name.size : sizeof(example->name);
    memcpy(example->name, entry->name.data, example->name_size);
    example->database = entry->database;
}

void admin_holdings_refuse_library(struct admin_holdings *holdings, struct base_bytes name,
                                   struct base_bytes why)
{
    struct admin_lacking *lacking = &holdings->lacks[RDB_LACK_FUNCTIONS];
    size_t place = lacking->example_count;
    lack_add(holdings, &(struct rdb_entry){.lack = RDB_LACK_FUNCTIONS,
                                           .name = name.size > 0 ? name : base_bytes_text("?")});
    if (lacking->example_count == place)
        return;
    /* A library chooses the text of its own error. */
    ADMIN_STORE(lacking->examples[place].why, "%s", admin_printable(why).text);
}

static void key_add(struct admin_holdings *holdings, const struct rdb_entry *entry)
{
    holdings->keys++;
    holdings->types[base_type_shown(entry->type)]++;
    holdings->long_strings += entry->type == BASE_TYPE_LONG_STRING;
    holdings->databases[entry->database]++;
    holdings->expiring += entry->expires;
    holdings->timed_hashes += entry->has_timed_fields;
    holdings->lasting += !entry->expires && !entry->has_timed_fields;
}

bool admin_holdings_add(struct admin_holdings *holdings, size_t file, const struct rdb_entry *entry,
                        struct base_bytes key)
{
    uint8_t index[sizeof(uint32_t)];
    if (entry->lack == RDB_LACK_MODULE_DATA)
        holdings->module_notes++;
    else if (entry->expires && entry->expiry_ms <= (int64_t)holdings->now_ms)
        holdings->expired++;
    else if (entry->lack != RDB_LACK_NONE)
        lack_add(holdings, entry);
    else
        key_add(holdings, entry);
    if (entry->lack != RDB_LACK_NONE)
        return true;
    /* Names often share a long beginning, so a hash before them makes the comparisons short. */
    holdings->name.allocator = holdings->names.space->allocator;
    base_put_le64(base_builder_resize(&holdings->name, HASH_SIZE), base_hash(key));
    base_builder_append(&holdings->name, key);
    base_put_le32(index, (uint32_t)file);
    return admin_sorter_add(&holdings->names,
                            (struct collection_item){base_builder_bytes(&holdings->name),
                                                     base_bytes_of(index, sizeof(index))});
}

/* ---- Keys that come twice ---- */

struct twins {
    struct admin_holdings *holdings; /* Its `name` is the last item's key. */
    uint32_t last_file;
    uint64_t count;
    json_t *name; /* The next three fields describe the first pair. */
    unsigned database;
    uint32_t files[2];
};

static bool name_take(void *context, struct collection_item item)
{
    struct twins *twins = context;
    struct base_builder *last = &twins->holdings->name;
    uint32_t file = base_get_le32(item.value.data);
    if (base_bytes_equal(item.key, base_builder_bytes(last)) && twins->count++ == 0) {
        struct base_key key =
            base_key_read(base_bytes_of(item.key.data + HASH_SIZE, item.key.size - HASH_SIZE));
        twins->name = admin_json_escaped(router_key_given(key.name));
        twins->database = key.database;
        twins->files[0] = twins->last_file;
        twins->files[1] = file;
    }
    last->size = 0;
    base_builder_append(last, item.key);
    twins->last_file = file;
    return true;
}

enum torc_status admin_holdings_check_twins(struct admin_holdings *holdings)
{
    struct twins twins = {.holdings = holdings};
    holdings->name.size = 0;
    bool good = admin_sorter_drain(&holdings->names, name_take, &twins);
    if (good && twins.count > 0)
        admin_fail("the key \"%s\" of database %u is in %s and again in %s (repeated keys: %s), "
                   "so nothing was imported. Name one file for each primary and none of a replica, "
                   "and save them while no slot moves",
                   json_string_value(twins.name), twins.database,
                   holdings->files[twins.files[0]].path, holdings->files[twins.files[1]].path,
                   admin_count(twins.count).text);
    json_decref(twins.name);
    return !good ? TORC_IO : twins.count > 0 ? TORC_MALFORMED : TORC_OK;
}

void admin_holdings_fini(struct admin_holdings *holdings)
{
    admin_sorter_clear(&holdings->names);
    if (holdings->name.allocator != NULL)
        base_builder_fini(&holdings->name);
}

/* ---- For people ---- */

static bool is_of_keys(enum rdb_lack lack)
{
    return lack != RDB_LACK_FUNCTIONS;
}

static const char *server_of(const struct rdb_facts *facts)
{
    return facts->is_valkey ? "Valkey" : "Redis";
}

static json_t *name_of(const struct admin_example *example)
{
    return admin_json_escaped(base_bytes_of(example->name, example->name_size));
}

static void file_print(const struct admin_rdb *file, FILE *out)
{
    const struct rdb_facts *facts = &file->facts;
    fprintf(out, "%s: %s, RDB %u", file->path, admin_bytes(file->size).text, facts->version);
    if (facts->server_version[0] != '\0')
        fprintf(out, " of %s %s", server_of(facts), facts->server_version);
    fprintf(out, ", saved %s\n", admin_date(facts->saved_ms, "at an unknown time").text);
    if (!facts->has_checksum)
        fputs("  warning: it has no checksum (`rdbchecksum no`), so damage may go unnoticed\n",
              out);
}

static void keys_print(const struct admin_holdings *holdings, FILE *out)
{
    unsigned databases = 0;
    fprintf(out, "Keys that torc can take: %s\n", admin_count(holdings->keys).text);
    for (enum base_type type = BASE_TYPE_STRING; type <= BASE_TYPE_STREAM; type++) {
        if (holdings->types[type] > 0)
            fprintf(out, "  %13s  of type %s\n", admin_count(holdings->types[type]).text,
                    base_type_name(type));
    }
    for (unsigned i = 0; i < BASE_DATABASES_MAX; i++) {
        if (holdings->databases[i] == 0)
            continue;
        fprintf(out, "  %13s  in database %u\n", admin_count(holdings->databases[i]).text, i);
        databases = i + 1;
    }
    if (holdings->expiring > 0)
        fprintf(out, "  %13s  with an expiry\n", admin_count(holdings->expiring).text);
    if (holdings->timed_hashes > 0)
        fprintf(out, "  %13s  with fields that expire\n", admin_count(holdings->timed_hashes).text);
    if (holdings->libraries > 0)
        fprintf(out, "Libraries of functions: %s\n", admin_count(holdings->libraries).text);
    if (holdings->expired > 0)
        fprintf(out, "Keys that have expired already: %s\n", admin_count(holdings->expired).text);
    if (holdings->module_notes > 0)
        fprintf(out,
                "note: the import passes over the notes of modules, such as the definitions of "
                "search indexes: %s\n",
                admin_count(holdings->module_notes).text);
    if (holdings->long_strings > 0) {
        fprintf(out, "warning: strings above value_size_max (%s): ",
                admin_bytes(holdings->value_size_max).text);
        fprintf(out, "%s. GETRANGE and the commands on bits read them, but GET does not\n",
                admin_count(holdings->long_strings).text);
    }
    if (databases > DATABASES_DEFAULT)
        fprintf(out, "note: routers need the setting `databases: %u` to serve all these keys\n",
                databases);
}

static void lack_print(const struct admin_holdings *holdings, enum rdb_lack lack, FILE *out)
{
    const struct admin_lacking *lacking = &holdings->lacks[lack];
    fprintf(out, "  %s", lacks[lack].text);
    if (lack == RDB_LACK_KEY_SIZE || lack == RDB_LACK_VALUE_SIZE)
        fprintf(out, " of %s",
                admin_bytes(lack == RDB_LACK_KEY_SIZE ? holdings->key_size_max
                                                      : holdings->value_size_max)
                    .text);
    fprintf(out, ": %s\n", admin_count(lacking->count).text);
    for (size_t i = 0; i < lacking->example_count; i++) {
        json_t *name = name_of(&lacking->examples[i]);
        fprintf(out, "    \"%s\"", json_string_value(name));
        if (is_of_keys(lack))
            fprintf(out, " in database %" PRIu64, lacking->examples[i].database);
        if (lacking->examples[i].why[0] != '\0')
            fprintf(out, ": %s", lacking->examples[i].why);
        fputc('\n', out);
        json_decref(name);
    }
    if ((lack == RDB_LACK_KEY_SIZE && holdings->key_size_max >= CLUSTER_KEY_LIMIT_MAX) ||
        (lack == RDB_LACK_VALUE_SIZE && holdings->value_size_max >= CLUSTER_VALUE_LIMIT_MAX))
        fputs("    hint: the limit is at its maximum; --exclude PATTERN leaves keys out\n", out);
    else if (lacks[lack].raising_command != NULL)
        fprintf(out, "    hint: %s raises it\n", ADMIN_COMMAND("%s", lacks[lack].raising_command));
    else if (lacks[lack].advice != NULL)
        fprintf(out, "    hint: %s\n", lacks[lack].advice);
}

void admin_holdings_print(const struct admin_holdings *holdings, FILE *out)
{
    for (size_t i = 0; i < holdings->file_count; i++)
        file_print(&holdings->files[i], out);
    keys_print(holdings, out);
    if (holdings->lack_count > 0)
        fputs("torc cannot take:\n", out);
    for (enum rdb_lack lack = RDB_LACK_NONE; lack < RDB_LACK_COUNT; lack++) {
        if (holdings->lacks[lack].count > 0)
            lack_print(holdings, lack, out);
    }
}

/* ---- For programs ---- */

static json_t *file_json(const struct admin_rdb *file)
{
    const struct rdb_facts *facts = &file->facts;
    json_t *path = json_string(file->path); /* NULL: it is no UTF-8. */
    return ADMIN_JSON("path", path != NULL ? path : admin_json_escaped(base_bytes_text(file->path)),
                      "bytes", file->size, "rdb_version", facts->version, "server",
                      server_of(facts), "server_version",
                      facts->server_version[0] != '\0' ? facts->server_version : NULL, "saved",
                      admin_json_label(admin_date(facts->saved_ms, "").text), "has_checksum",
                      facts->has_checksum);
}

static json_t *lack_json(const struct admin_lacking *lacking, enum rdb_lack lack)
{
    json_t *examples = json_array();
    for (size_t i = 0; i < lacking->example_count; i++) {
        const struct admin_example *example = &lacking->examples[i];
        ADMIN_JSON_APPEND(examples, "name", name_of(example), "database",
                          admin_json_number(is_of_keys(lack), example->database));
    }
    return ADMIN_JSON("kind", lacks[lack].code, "count", lacking->count, "examples", examples);
}

json_t *admin_holdings_json(const struct admin_holdings *holdings)
{
    json_t *files = json_array(), *unsupported = json_array();
    json_t *types = json_object(), *databases = json_object();
    for (size_t i = 0; i < holdings->file_count; i++)
        json_array_append_new(files, file_json(&holdings->files[i]));
    for (enum base_type type = BASE_TYPE_STRING; type <= BASE_TYPE_STREAM; type++)
        ADMIN_JSON_SET(types, base_type_name(type), holdings->types[type]);
    for (unsigned i = 0; i < BASE_DATABASES_MAX; i++) {
        if (holdings->databases[i] > 0)
            ADMIN_JSON_SET(databases, admin_count(i).text, holdings->databases[i]);
    }
    for (enum rdb_lack lack = RDB_LACK_NONE; lack < RDB_LACK_COUNT; lack++) {
        if (holdings->lacks[lack].count > 0)
            json_array_append_new(unsupported, lack_json(&holdings->lacks[lack], lack));
    }
    return ADMIN_JSON("files", files, "importable", holdings->keys, "types", types, "databases",
                      databases, "expiring", holdings->expiring, "expired", holdings->expired,
                      "libraries", holdings->libraries, "hashes_with_expiring_fields",
                      holdings->timed_hashes, "long_strings", holdings->long_strings,
                      "module_notes", holdings->module_notes, "unsupported", unsupported);
}
