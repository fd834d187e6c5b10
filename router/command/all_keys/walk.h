/*
 * router/command/all_keys/walk -- commands over the keys of all groups.
 *
 * A walk goes along the ring in the order of tokens (router/courier/sweep.h). In each step all
 * groups are asked at the same time. The step is complete up to the first token that no answer has
 * covered. The next step either begins a new pass there, or goes on with the same pass, and so keeps
 * what the answers have covered beyond that token.
 */
#ifndef TORC_ROUTER_COMMAND_ALL_KEYS_WALK_H
#define TORC_ROUTER_COMMAND_ALL_KEYS_WALK_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "router/command/command_int.h"
#include "router/command/share.h"
#include "router/courier/sweep.h"
#include "lib/wire/op.h"

enum { ROUTER_WALK_COUNT_MAX = 10000 }; /* Keys that one group is asked for at once. */

struct router_walk;

/* A transaction in which a walk runs. */
struct router_walk_host {
    /* Called when a step has ended. It may change walk->rows. */
    void (*correct_rows)(struct router *router, struct router_walk *walk);
    /* Called for each answer, with its count of swaps of databases. */
    void (*answered)(struct router_walk *walk, uint64_t swaps);
    /* Called instead of router_call_finish. `failure` NULL: call->out has the reply. */
    void (*ended)(struct router_call *call, const struct router_outcome *failure);
};

struct router_walk {
    const struct router_walk_type *type;
    const struct router_walk_host *host; /* NULL: none. */
    void *host_context;
    struct router_call *client_call; /* With a host: the call of the transaction. */
    enum wire_op_type op;            /* SCAN, COUNT or CLEAR. */
    uint64_t origin;                 /* The token at which the command begins. */
    uint64_t count;                  /* Keys that are asked for at a time. */
    bool begun;                      /* There is a map, and the groups were asked. */
    bool one_group;                  /* Only the group that owns the first token is asked. */
    struct router_sweep sweep;
    bool bounded;             /* The step did not come to the end of the ring. */
    uint64_t bound;           /* If so, it is complete below this token. */
    uint64_t key_count;       /* COUNT: the number of keys so far. */
    uint64_t flush_until_us;  /* Not 0: one request flushes (flush.h), with this deadline. */
    bool is_flush_sent;       /* That request is sent: every shard has answered a read. */
    struct base_builder rows; /* SCAN: the keys in the answers of this step. */

    bool has_share; /* On the cluster port: only the keys of `share` are listed or counted. */
    struct router_share share;

    /* For SCAN, KEYS and RANDOMKEY: */
    bool matching; /* The client asks only for keys that match `pattern`. */
    struct base_builder pattern;
    struct base_builder prefix; /* The literal beginning of the pattern. */
    struct base_builder found;  /* Keys from all steps so far, as rows. KEYS: as replies. */
    uint64_t page;              /* SCAN: the client's COUNT. */
    uint64_t began_us;
    bool is_going_on; /* This step is not the first of its pass. */
    size_t found_count;
    bool too_large; /* KEYS: the reply would pass client_output_max. */
    bool wrapped;   /* RANDOMKEY has passed the end of the ring. It ends at `origin`. */

    uint32_t info_sections; /* INFO: the sections that the client asks for. */
};

struct router_walk_type {
    /* Reads the words. False: they are wrong, and the error is in router->scratch. */
    bool (*begin)(struct router *router, const struct base_bytes *args, size_t arg_count,
                  struct router_walk *walk);
    /* Called when a step has ended, with walk->bounded and walk->bound set. False: it has begun the
     * next step. */
    bool (*step_end)(struct router *router, struct router_call *call);
    /* Writes the reply. */
    void (*reply)(struct router *router, struct router_call *call, struct base_builder *out);

    /* Only for INFO: local/info_count.c. */
    /* Whether the command needs the walk. NULL: always. */
    bool (*is_needed)(const struct router *router, const struct base_bytes *args, size_t arg_count);
    /* Whether it replies even if nodes did not answer. */
    bool always_replies;
    /* These ask the groups and take their answers, in place of walk.c. */
    void (*ask)(struct router *router, struct router_call *call);
    void (*take)(struct router *router, struct router_call *call, uint32_t group,
                 const struct wire_result *result);
};

/* Whether the command with these words needs a walk. */
bool router_walk_is_needed(const struct router *router, const struct router_command *command,
                           const struct base_bytes *args, size_t arg_count);

/* Begins such a command. connection->resp has its words. */
router_begin_function router_walk_begin;
/* The same for SCAN, KEYS or DBSIZE of a share, which it copies. NULL: all keys. */
enum router_begun router_walk_begin_share(struct router *router,
                                          struct router_connection *connection,
                                          const struct router_command *command,
                                          const struct router_share *share);

/* The type of a call whose work is a walk. */
extern const struct router_call_type router_walk_call;
/* NULL: the words are wrong, and the error is in router->scratch. */
struct router_walk *router_walk_new(struct router *router, const struct router_command *command,
                                    const struct base_bytes *args, size_t arg_count,
                                    uint8_t database);
/* The call may have ended when this returns. */
void router_walk_start(struct router *router, struct router_call *call);
/* The reply of FLUSHDB and FLUSHALL. */
void router_flush_reply(struct router *router, struct router_call *call, struct base_builder *out);
/* Whether the walk may stop early, because nobody waits for its keys any more. */
static inline bool router_walk_is_abandoned(const struct router_call *call)
{
    return (router_is_closed(call->connection) || call->connection->is_gone) &&
           ((const struct router_walk *)call->work)->host == NULL;
}

/* ---- Functions for the types ---- */

/* Lists only the keys that match. */
void router_walk_match(struct router_walk *walk, struct base_bytes pattern);
/* Begins a pass at the token `first`, and drops the rows of the last step. */
void router_walk_step(struct router *router, struct router_call *call, uint64_t first);
/* Begins another step of the pass, and drops the rows of the last one. No answer will have these rows again. */
void router_walk_go_on(struct router *router, struct router_call *call);
/* The step_end of commands that walk to the end of the ring. */
bool router_walk_to_end(struct router *router, struct router_call *call);
/* Sends an operation to a group; its answer comes to `take`. */
void router_walk_ask(struct router *router, struct router_call *call, uint32_t group,
                     const struct wire_op *op);

/* Reads the next row of walk->rows, and moves *at behind it. False: there is none, or it is cut
 * off. */
bool router_walk_row(struct base_bytes rows, size_t *at, uint64_t *ret_token,
                     struct base_bytes *ret_key);
/* Whether the client has asked for the key. */
bool router_walk_matches(const struct router_walk *walk, struct base_bytes key);
/* Whether the client gets the key: the step is complete at its token, and the client asked for
 * it. */
bool router_walk_is_wanted(const struct router_walk *walk, uint64_t token, struct base_bytes key);

/* Audits the walk of a FLUSHALL or FLUSHDB, as router_audit_deletion does. Overwrites router->scratch. */
void router_walk_audit_flush(struct router *router, const struct router_connection *connection,
                             const struct acl_user *user, const struct router_command *command,
                             const struct router_walk *walk);

#endif /* TORC_ROUTER_COMMAND_ALL_KEYS_WALK_H */
