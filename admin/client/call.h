/*
 * admin/client/call -- asks nodes questions, and asks the placement group to change the cluster map.
 */
#ifndef TORC_ADMIN_CLIENT_CALL_H
#define TORC_ADMIN_CLIENT_CALL_H

#include <protobuf-c/protobuf-c.h>

#include "lib/base/status.h"
#include "lib/net/keys.h"
#include "lib/wire/envelope.h"
#include "lib/wire/torc.pb-c.h"
#include "ring/cluster/map.h"

struct admin_caller;

/* Copies `cluster`. All zero: the id is unknown. Nodes then answer only questions that need no id
 * (STATUS, MAP). */
struct admin_caller *admin_caller_new(const struct wire_id *cluster);
void admin_caller_free(struct admin_caller *caller); /* NULL is a no-op. */

/* Has the caller dial with these keys instead of those of the process. It borrows them. */
void admin_caller_use_keys(struct admin_caller *caller, const struct net_keys *keys);

/* From now on, a caller that gets TORC_DENIED first hands the node's text to `denied`, on its own thread. */
void admin_caller_on_denied(void (*denied)(const char *text));

struct admin_question {
    const char *address; /* "tcp://127.0.0.1:7380" */
    /* Only this node of the caller's cluster may act and answer. 0: any node. Not for MAP_REQUEST. */
    uint32_t node;
    enum wire_type type;
    const ProtobufCMessage *body;
    struct base_bytes payload;
    unsigned timeout_ms;
    bool needs_users; /* A denied request for the users ends the command, as other denials do. */
};

/*
 * Sends the question and waits for the answer. *ret_answer borrows its bytes from `caller` until
 * the next question, and may be NULL. TORC_TIMEOUT: no answer came. TORC_NEWER: a later version answered.
 * TORC_MALFORMED, TORC_TOO_LARGE: the answer cannot be decoded. TORC_INVALID: the address is not
 * valid. If only another node reaches the node, the question goes through that proxy (admin/client/proxies.h).
 */
enum torc_status admin_caller_ask(struct admin_caller *caller,
                                  const struct admin_question *question,
                                  struct wire_envelope *ret_answer) TORC_MUST_CHECK;

/* Returns the answer to a Place, an Init or a Backup, after TORC_OK. It is valid until the next question. */
const Torc__Wire__Result *admin_caller_result(const struct admin_caller *caller);
/* Asks one node for this, once. Returns as admin_caller_ask does. */
enum torc_status admin_caller_place(struct admin_caller *caller, const char *address, uint32_t node,
                                    const Torc__Wire__Place *place,
                                    unsigned timeout_ms) TORC_MUST_CHECK;

/*
 * Asks the node at the address for its map, and for what the node knows beside it. The reply lacks
 * the map unless that is newer than `known_version`: 0 asks for any map, ADMIN_WITHOUT_MAP for none.
 * Returns as admin_caller_ask does. Free the reply with torc__wire__map_reply__free_unpacked.
 */
#define ADMIN_WITHOUT_MAP UINT64_MAX
enum torc_status admin_caller_ask_map(struct admin_caller *caller, const char *address,
                                      uint64_t known_version, unsigned timeout_ms,
                                      Torc__Wire__MapReply **ret_reply) TORC_MUST_CHECK;

/* These ask as admin_caller_ask does, and decode the answer. After TORC_OK, free the reply with its
 * free_unpacked. `ret_answer` may be NULL. */
enum torc_status admin_caller_ask_status(struct admin_caller *caller, const char *address,
                                         uint32_t node, const Torc__Wire__StatusRequest *request,
                                         unsigned timeout_ms, struct wire_envelope *ret_answer,
                                         Torc__Wire__StatusReply **ret_reply) TORC_MUST_CHECK;
enum torc_status admin_caller_ask_diagnostics(struct admin_caller *caller, const char *address,
                                              bool wants_callers, unsigned timeout_ms,
                                              Torc__Wire__Diagnostics **ret_reply) TORC_MUST_CHECK;

/* The kinds of failures that commands tell apart. */
enum admin_failure {
    ADMIN_FAILURE_OTHER,  /* None of the following. */
    ADMIN_FAILURE_SILENT, /* Nothing answers, or only another node. */
    ADMIN_FAILURE_NAME,   /* The host name does not resolve. The node may be well. */
    /* From here on, something listens at the address. */
    ADMIN_FAILURE_HANDSHAKE, /* The handshake stalls, or the connection is closed before it. */
    /* From here on, the node refuses the handshake. The text of the failure has the remedy. */
    ADMIN_FAILURE_CLOSED,   /* It gives no reason. */
    ADMIN_FAILURE_KEYS,     /* Only one side uses keys. */
    ADMIN_FAILURE_STRANGER, /* It does not admit this key. */
};

static inline bool admin_failure_is_of_key(enum admin_failure failure)
{
    return failure >= ADMIN_FAILURE_CLOSED;
}

/* These say why the last question has failed with `status`. The words follow "the node at ADDRESS", such as
 * "does not answer" (static memory). Code that branches must use the kind. */
const char *admin_caller_failure(const struct admin_caller *caller, enum torc_status status);
enum admin_failure admin_caller_failure_kind(const struct admin_caller *caller,
                                             enum torc_status status);
#define ADMIN_NAME_HELP "check the name, and the name server of this machine"

/*
 * Calls `ask` for each index below `count`, in many threads at once, and returns when all calls have.
 * So nodes that do not answer cost one timeout together. A call may use its caller, and write only
 * what belongs to its index.
 */
void admin_ask_each(const struct wire_id *cluster, size_t count,
                    void (*ask)(struct admin_caller *caller, size_t index, void *context),
                    void *context);

/* Makes the request for a change of the map, such as ADMIN_PLACE(SET_INDEX, set_index, &change). */
#define ADMIN_PLACE(CASE, field, change)                                                           \
    ((Torc__Wire__Place){.base = PROTOBUF_C_MESSAGE_INIT(&torc__wire__place__descriptor),          \
                         .id = 1,                                                                  \
                         .change_case = TORC__WIRE__PLACE__CHANGE_##CASE,                          \
                         .field = (change)})

enum { ADMIN_PLACE_TIMEOUT_MS = 15000, ADMIN_PLACE_TEXT_SIZE = 512 };

/*
 * Asks the leader of the placement group for a change of the map. Finds the leader among the nodes
 * of `map` (from admin_target_map), and repeats the request until the leader reports the outcome.
 * So the leader may get the same change more than once. All changes in Place can be repeated
 * safely, but the second answer to two of them looks as if somebody else had made the change. The
 * caller must then check the new map:
 *   AddGroup                    TORC_EXISTS
 *   SetTargets of one version   TORC_STALE
 *
 * TORC_OK: the leader's map has the change, and other nodes follow.
 * TORC_TIMEOUT: no leader answered within timeout_ms. The change may still be made.
 * Others: the leader refused the change, and nothing has changed (ring/cluster/change.h lists them).
 * Unless the status is TORC_OK, ret_text gives the reason for people, without a final full stop.
 */
enum torc_status admin_place(const struct cluster_map *map, const Torc__Wire__Place *place,
                             unsigned timeout_ms,
                             char ret_text[ADMIN_PLACE_TEXT_SIZE]) TORC_MUST_CHECK;
/* Does the same with the usual timeout. Returns 0, or 1 after it has printed the reason. */
int admin_place_or_fail(const struct cluster_map *map, const Torc__Wire__Place *place);
/* Does the same as admin_place, but first asks the node `leader`, unless that is 0. An unreachable node then costs no time. */
enum torc_status admin_place_at(uint32_t leader, const struct cluster_map *map,
                                const Torc__Wire__Place *place,
                                char ret_text[ADMIN_PLACE_TEXT_SIZE]) TORC_MUST_CHECK;
/* As admin_place. *ret_repeated: a try before the last one had no known outcome, and may have made
 * the change. */
enum torc_status admin_place_repeated(const struct cluster_map *map, const Torc__Wire__Place *place,
                                      unsigned timeout_ms, char ret_text[ADMIN_PLACE_TEXT_SIZE],
                                      bool *ret_repeated) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_CLIENT_CALL_H */
