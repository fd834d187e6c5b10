#include "router/command/local/client_filter.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/users/users.h"

/* The types of clients in Redis. A router has no masters and replicas among its clients. */
enum client_type { TYPE_NORMAL, TYPE_PUBSUB, TYPE_OTHER };

/* The letters that Valkey's filters take. A router's clients never have some of them. */
static const char flag_letters[] = "OSMPxbtRBdcuAUrITeiEN", capa_letters[] = "r";

static const char names[ROUTER_FILTER_KINDS][9] = {
    "id",      "type",  "user", "addr", "laddr",  "ip",   "name",   "lib-name",
    "lib-ver", "flags", "capa", "db",   "maxage", "idle", "skipme",
};

/* Returns ROUTER_FILTER_KINDS if the word names no filter. */
static enum router_filter_kind kind_of(struct base_bytes word, bool *ret_negated)
{
    const size_t prefix = strlen("not-");
    enum router_filter_kind kind = 0;
    *ret_negated = word.size > prefix && base_word_is(base_bytes_of(word.data, prefix), "not-");
    if (*ret_negated)
        word = base_bytes_of(word.data + prefix, word.size - prefix);
    while (kind < ROUTER_FILTER_KINDS && !base_word_is(word, names[kind]))
        kind++;
    return *ret_negated && kind >= ROUTER_FILTER_MAXAGE ? ROUTER_FILTER_KINDS : kind;
}

bool router_filters_have(struct base_bytes word)
{
    bool negated;
    return kind_of(word, &negated) != ROUTER_FILTER_KINDS;
}

struct router_filters router_filters_empty(const struct router *router)
{
    const struct base_hash_table empty = base_hash_table_empty(router->allocator);
    return (struct router_filters){.named = {empty, empty}};
}

void router_filters_fini(struct router_filters *filters)
{
    base_hash_table_fini(&filters->named[0]);
    base_hash_table_fini(&filters->named[1]);
}

/* Gives each letter the bit of its place among `letters`. -1: a letter is not among them. */
static int64_t bits_of(struct base_bytes word, const char *letters)
{
    int64_t bits = 0;
    for (size_t i = 0; i < word.size; i++) {
        const char *at = memchr(letters, word.data[i], strlen(letters));
        if (at == NULL)
            return -1;
        bits |= INT64_C(1) << (at - letters);
    }
    return bits;
}

static uint64_t hash_of(const struct router_connection *connection)
{
    return base_hash(base_bytes_of(&connection->id, sizeof(connection->id)));
}

static bool is_among(const struct base_hash_table *named,
                     const struct router_connection *connection)
{
    struct base_hash_search search = base_hash_table_search(named, hash_of(connection));
    while (base_hash_search_next(&search)) {
        if (search.item.pointer == connection)
            return true;
    }
    return false;
}

/* ---- Reading. A function that returns false has replied the error. ---- */

static bool fail(struct router_local *local, const char *text)
{
    router_local_fail(local, text);
    return false;
}

static bool fail_word(struct router_local *local, const char *before, struct base_bytes word,
                      const char *after)
{
    router_local_fail_word(local, before, word, after);
    return false;
}

/* Reads the id at *word and the numbers behind it, and leaves *word at the last one. */
static bool ids_read(struct router_local *local, size_t *word, struct base_hash_table *named)
{
    int64_t id = 0;
    base_hash_table_clear(named);
    if (!base_number_read(local->args[*word],
                          &id)) { /* Only Valkey has NOT-ID, with its own error. */
        if (!base_word_is(local->args[*word - 1], "id"))
            return fail(local, "ERR syntax error");
        id = 0;
    }
    for (;; ++*word) {
        if (id <= 0)
            return fail(local, "ERR client-id should be greater than 0");
        struct router_connection *connection = router_connection_find(local->router, (uint64_t)id);
        if (connection != NULL && !is_among(named, connection))
            base_hash_table_add(named, hash_of(connection), base_hash_pointer(connection));
        if (*word + 1 == local->arg_count || !base_number_read(local->args[*word + 1], &id))
            return true;
    }
}

static bool type_read(struct router_local *local, struct router_filter *filter)
{
    struct base_bytes word = *filter->word;
    filter->number = base_word_is(word, "normal")   ? TYPE_NORMAL
                     : base_word_is(word, "pubsub") ? TYPE_PUBSUB
                                                    : TYPE_OTHER;
    return filter->number != TYPE_OTHER || base_word_is(word, "slave") ||
           base_word_is(word, "replica") || base_word_is(word, "master") ||
           base_word_is(word, "primary") ||
           fail_word(local, "ERR Unknown client type '", word, "'");
}

static bool integer_read(struct router_local *local, const char *name, struct router_filter *filter)
{
    return base_number_read(*filter->word, &filter->number) ||
           fail_word(local, "ERR ", base_bytes_text(name), " is not an integer or out of range");
}

static bool database_read(struct router_local *local, const char *name,
                          struct router_filter *filter)
{
    int64_t count = local->router->config.databases;
    if (!integer_read(local, name, filter))
        return false;
    if (filter->number >= 0 && filter->number < count)
        return true;
    struct base_builder text = base_builder_empty(local->router->allocator);
    base_builder_format(&text, "%s number should be between 0 and %d", name, (int)count - 1);
    router_local_fail_word(local, "ERR ", base_builder_bytes(&text), "");
    base_builder_fini(&text);
    return false;
}

static bool letters_read(struct router_local *local, const char *letters, const char *error,
                         struct router_filter *filter)
{
    filter->number = bits_of(*filter->word, letters);
    return filter->number >= 0 || fail_word(local, error, *filter->word, "");
}

static bool value_read(struct router_local *local, enum router_filter_kind kind, bool negated,
                       struct router_filter *filter)
{
    switch (kind) {
    case ROUTER_FILTER_TYPE:
        return type_read(local, filter);
    case ROUTER_FILTER_USER:
        return router_users_find(local->router, *filter->word) != NULL ||
               fail_word(local, "ERR No such user '", *filter->word, "'");
    case ROUTER_FILTER_FLAGS:
        return letters_read(local, flag_letters,
                            negated ? "ERR Unknown flags found in the NOT-FLAGS filter: "
                                    : "ERR Unknown flags found in the provided filter: ",
                            filter);
    case ROUTER_FILTER_CAPA:
        return letters_read(local, capa_letters,
                            negated ? "ERR Unknown capa found in the NOT-CAPA filter: "
                                    : "ERR Unknown capa found in the provided filter: ",
                            filter);
    case ROUTER_FILTER_DB:
        return database_read(local, negated ? "NOT-DB" : "DB", filter);
    case ROUTER_FILTER_MAXAGE:
    case ROUTER_FILTER_IDLE:
        return integer_read(local, names[kind], filter) &&
               (filter->number > 0 || fail_word(local, "ERR ", base_bytes_text(names[kind]),
                                                " should be greater than 0"));
    case ROUTER_FILTER_SKIPME:
        return base_word_is(*filter->word, "yes") || base_word_is(*filter->word, "no") ||
               fail(local, "ERR syntax error");
    default:
        return true;
    }
}

bool router_filters_read(struct router_local *local, struct router_filters *filters)
{
    for (size_t i = 2; i < local->arg_count; i++) {
        bool negated;
        enum router_filter_kind kind = kind_of(local->args[i++], &negated);
        if (kind == ROUTER_FILTER_KINDS || i == local->arg_count)
            return fail(local, "ERR syntax error");
        struct router_filter *filter = &filters->given[negated][kind];
        filter->word = &local->args[i];
        if (kind == ROUTER_FILTER_ID ? !ids_read(local, &i, &filters->named[negated])
                                     : !value_read(local, kind, negated, filter))
            return false;
        if (kind == ROUTER_FILTER_SKIPME)
            filters->skips_self = base_word_is(*filter->word, "yes");
    }
    return true;
}

/* ---- Choosing ---- */

/* "::1" of "[::1]:7379". */
static struct base_bytes ip_of(const char *address)
{
    size_t size = strlen(address);
    while (size > 0 && address[--size] != ':')
        continue;
    return size >= 2 && address[0] == '[' ? base_bytes_of(address + 1, size - 2)
                                          : base_bytes_of(address, size);
}

/* An empty word matches no client, not even one without a name. */
static bool has_text(const struct base_builder *text, struct base_bytes word)
{
    return word.size > 0 && base_bytes_equal(base_builder_bytes(text), word);
}

static bool has_flags(struct router *router, const struct router_connection *connection,
                      int64_t bits)
{
    router->scratch.size = 0;
    router_client_describe_flags(connection, &router->scratch);
    return (bits_of(base_builder_bytes(&router->scratch), flag_letters) & bits) == bits;
}

static bool matches(struct router *router, const struct router_connection *connection,
                    enum router_filter_kind kind, const struct router_filter *filter)
{
    struct base_bytes word = *filter->word;
    switch (kind) {
    case ROUTER_FILTER_TYPE:
        return filter->number ==
               (router_subscriber_count(&connection->subscriber) > 0 ? TYPE_PUBSUB : TYPE_NORMAL);
    case ROUTER_FILTER_USER:
        return base_bytes_equal(word, router_user_name(connection));
    case ROUTER_FILTER_ADDR:
        return base_bytes_equal(word, base_bytes_text(connection->address));
    case ROUTER_FILTER_LADDR:
        return base_bytes_equal(word, base_bytes_text(connection->local));
    case ROUTER_FILTER_IP:
        return base_bytes_equal(word, ip_of(connection->address));
    case ROUTER_FILTER_NAME:
        return has_text(&connection->name, word);
    case ROUTER_FILTER_LIB_NAME:
        return has_text(&connection->lib_name, word);
    case ROUTER_FILTER_LIB_VER:
        return has_text(&connection->lib_version, word);
    case ROUTER_FILTER_FLAGS:
        return has_flags(router, connection, filter->number);
    case ROUTER_FILTER_CAPA:
        return filter->number == 0 || connection->takes_redirects;
    case ROUTER_FILTER_DB:
        return filter->number == connection->database;
    case ROUTER_FILTER_MAXAGE:
        return (router->now_us - connection->opened_us) / 1000000 >= (uint64_t)filter->number;
    case ROUTER_FILTER_IDLE:
        return (router->now_us - connection->heard_us) / 1000000 >= (uint64_t)filter->number;
    default:
        TORC_ASSERT(!"a filter of one connection's own fields");
        return false;
    }
}

/* The caller has applied ID. */
static bool passes(const struct router_local *local, const struct router_filters *filters,
                   const struct router_connection *connection)
{
    if (router_is_closed(connection) || is_among(&filters->named[1], connection) ||
        (filters->skips_self && connection == local->connection) ||
        (local->part != NULL &&
         local->router->now_us - connection->opened_us < local->part->age_us))
        return false;
    for (enum router_filter_kind kind = ROUTER_FILTER_TYPE; kind < ROUTER_FILTER_SKIPME; kind++) {
        for (int negated = 0; negated < 2; negated++) {
            const struct router_filter *filter = &filters->given[negated][kind];
            if (filter->word != NULL && matches(local->router, connection, kind, filter) == negated)
                return false;
        }
    }
    return true;
}

struct base_builder router_filters_choose(const struct router_local *local,
                                          const struct router_filters *filters)
{
    struct base_builder chosen = base_builder_empty(local->router->allocator);
    if (filters->given[0][ROUTER_FILTER_ID].word != NULL) {
        union base_hash_item item;
        for (size_t cursor = 0; base_hash_table_next(&filters->named[0], &cursor, &item);) {
            if (passes(local, filters, item.pointer))
                base_builder_append(&chosen, base_bytes_of(&item.pointer, sizeof(void *)));
        }
        return chosen;
    }
    struct router_connection *at = local->router->connections; /* It begins with the newest. */
    while (at != NULL && at->next != NULL)
        at = at->next;
    for (; at != NULL; at = at->previous) {
        if (passes(local, filters, at))
            base_builder_append(&chosen, base_bytes_of(&at, sizeof(void *)));
    }
    return chosen;
}
