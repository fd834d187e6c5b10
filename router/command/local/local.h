/*
 * router/command/local/local -- commands to which the router replies without asking a node.
 *
 * A command's function (router_local_function) gets a router_local, and writes one reply to
 * local->out, with router_reply_* or with the functions below. The functions are in session.c,
 * client.c, config.c, info.c, server.c and others of this folder.
 */
#ifndef TORC_ROUTER_COMMAND_LOCAL_LOCAL_H
#define TORC_ROUTER_COMMAND_LOCAL_LOCAL_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/base/bytes.h"
#include "lib/base/number.h"
#include "router/command/command_int.h"
#include "router/command/local/key_count.h"
#include "router/resp/reply.h"
#include "router/resp/version.h"

/* The version of Redis that the router claims to be. Tools choose commands by it. */
static inline const char *router_redis_version(const struct router *router)
{
    const char *chosen = router->config.redis_version;
    return chosen != NULL && chosen[0] != '\0' ? chosen : ROUTER_REDIS_VERSION;
}

/* Whether scores, coordinates and the lag of a stream's group are those of Redis 7.0. */
static inline bool router_replies_are_early(const struct router *router)
{
    return router_version_is_early(router_redis_version(router));
}

/* Where an entry of a log begins in the reply. */
struct router_mark {
    uint64_t unix_us;
    size_t offset;
};

/* A command for all routers describes its reply here, so that the replies of all routers can be merged. */
struct router_part {
    struct base_builder marks; /* A struct router_mark for each entry, the newest first. */
    uint64_t limit;            /* The most entries of the merged list, or the highest sum. */
    uint64_t next_id; /* Not 0: entries begin with an id, and this router has given out so many. */
    uint64_t age_us;  /* Given to the command: it spares the clients that are younger. */
};

struct router_local {
    struct router *router;
    struct router_connection *connection;
    const struct router_command *command;
    const struct base_bytes *args;
    size_t arg_count;
    struct base_builder *out;
    struct router_part *part; /* NULL: `out` gets the whole reply. */
};

/* Runs a LOCAL command. connection->resp has its words. */
router_begin_function router_local_begin;

/* Calls the command's function, and audits an administrative command. */
void router_local_run(struct router_local *local);
void router_local_audit(const struct router_local *local, bool has_failed);

/* Writes the head of a log that has `count` entries, of which the client gets at most `limit`. Returns how many to
 * write. Call router_local_log_entry before each. */
size_t router_local_log_begin(struct router_local *local, size_t count, size_t limit);
void router_local_log_entry(struct router_local *local, uint64_t unix_us);

void router_local_ok(struct router_local *local);
void router_local_fail(struct router_local *local, const char *text);
/* An error with a word of the client in it. */
void router_local_fail_word(struct router_local *local, const char *before, struct base_bytes word,
                            const char *after);
void router_local_fail_arity(struct router_local *local);
/* The error of a subcommand with more words than it takes; `container` is as in "CLIENT HELP". */
void router_local_fail_subcommand(struct router_local *local, const char *container);
/* Reads a time as Redis reads timeouts. False: the error was replied. */
bool router_local_timeout(struct router_local *local, struct base_bytes word, uint64_t *ret_ms);
/* Whether the command has few enough names (the words from the third on). Each name makes the reply
 * longer, even if it repeats. False: the error was replied. */
bool router_local_names(struct router_local *local);
/* Sets local->out. Only for commands with ROUTER_FLAG_SETS_REPLIES. */
void router_local_begin_reply(struct router_local *local);

/* Sets the connection's name. An empty name removes it. False: the error was replied. In
 * client.c. */
bool router_client_set_name(struct router_local *local, struct base_bytes name);

/* Runs the command in a ROUTER_REMOTE_COMMAND, and appends the lines of CLIENT LIST. Returns the number of clients that
 * it has closed or released. In client.c. */
uint64_t router_client_run_remote(struct router *router, struct base_bytes words,
                                  struct base_builder *lines);

/* Logs the client in. False: the error was replied. In login.c. */
bool router_login(struct router_local *local, struct base_bytes name, struct base_bytes password);

/* Forgets the queued commands and the watched keys. In multi.c. */
void router_multi_discard(struct router_connection *connection);

/* ---- The parameters of CONFIG SET, by number: config.c ---- */

enum { ROUTER_CONFIG_COUNT = 14 };

/* Both names of a parameter give the same number. ROUTER_CONFIG_COUNT: there is no such parameter. */
size_t router_config_find(struct base_bytes name);
const char *router_config_name(size_t which);
/* The text may be in `memory`. */
const char *router_config_value(const struct router *router, size_t which,
                                char memory[BASE_NUMBER_SIZE_MAX + 1]);

/* ---- INFO: info.c ---- */

/* Lists the router's counters in the order of INFO, for the manual. NULL: there are no more. */
const struct base_counter *router_info_counter(size_t index, const char **ret_section);
/* "7379" of "127.0.0.1:7379" */
const char *router_info_port_of(const char *address);
/* The sections that the words ask for, as bits. */
uint32_t router_info_sections(const struct base_bytes *args, size_t arg_count);
/* Whether the section with the number of keys is among them. */
bool router_info_has_keyspace(uint32_t sections);
void router_info_reply(struct router *router, const struct router_connection *connection,
                       uint32_t asked, unsigned protocol, struct base_builder *out);

/* RESP2 cannot tell messages from replies, so its subscribers may send only a few commands. */
static inline bool router_pubsub_is_restricted(const struct router_connection *connection)
{
    return connection->protocol == ROUTER_PROTOCOL_2 &&
           router_subscriber_count(&connection->subscriber) > 0;
}

/* The subscriptions of other routers that count for this client. NULL: none do. A cluster client asks each router, and
 * adds the replies up. */
static inline const struct wire_topics *
router_pubsub_others(const struct router *router, const struct router_connection *connection)
{
    return connection->is_on_cluster_port ? NULL : router_relay_others(router->relay);
}

/* ---- server.c ---- */

/* The name by which Sentinel clients ask for the master. */
const char *router_master_name(const struct router *router);

/* ---- session.c ---- */

/* The kind of server that HELLO and INFO name to this client (docs/understand/clients.md#sentinel-clients). */
const char *router_local_mode(const struct router_connection *connection);

#endif /* TORC_ROUTER_COMMAND_LOCAL_LOCAL_H */
