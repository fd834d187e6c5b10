/*
 * admin/client/call -- asks nodes questions.
 */
#ifndef TORC_ADMIN_CLIENT_CALL_H
#define TORC_ADMIN_CLIENT_CALL_H

#include "admin/cli/command.h"
#include "admin/client/reports.h"
#include "lib/base/status.h"
#include "lib/net/keys.h"
#include "lib/wire/envelope.h"
#include "ring/cluster/map.h"

enum { ADMIN_STATUS_TIMEOUT_MS = 1000 };

#define ADMIN_NO_MORE_ANSWERS ADMIN_WORDED(NO_MORE_ANSWERS)

struct admin_caller;

/* Copies `cluster`. All zero: the id is unknown. Nodes then answer only questions that need no id
 * (STATUS, MAP). */
struct admin_caller *admin_caller_new(const struct wire_id *cluster);
void admin_caller_free(struct admin_caller *caller); /* NULL is a no-op. */

/* Has the caller dial with these keys instead of those of the process. It borrows them. */
void admin_caller_use_keys(struct admin_caller *caller, const struct net_keys *keys);

/* From now on, a caller that gets TORC_DENIED first hands the node's text to `denied`, on its own thread. */
void admin_caller_on_denied(void (*denied)(const char *text));

/*
 * Asks the node at the address for its report. Unless `node` is 0, only that node of the caller's cluster may answer.
 * TORC_TIMEOUT: no answer came. TORC_NEWER: a later version answered. TORC_MALFORMED, TORC_TOO_LARGE: the answer cannot
 * be decoded. TORC_INVALID: the address is not valid. If only another node reaches the node, the question goes through
 * that proxy (admin/client/proxies.h). All questions return so.
 *
 * *ret_envelope has the sender's cluster, and may be NULL. Free the report with admin_report_free.
 */
enum torc_status
admin_caller_ask_report(struct admin_caller *caller, const char *address, uint32_t node,
                        unsigned timeout_ms, struct wire_envelope *ret_envelope,
                        const struct admin_node_report **ret_report) TORC_MUST_CHECK;
/* Has the node say `stop_reserved` for so long. 0 withdraws that. Only its next report shows the outcome. */
void admin_caller_reserve_stop(struct admin_caller *caller, const struct cluster_map_node *node,
                               uint32_t ms);
/* Asks for the node's newest log lines and its metrics, which are valid until the next question. */
enum torc_status admin_caller_ask_events(struct admin_caller *caller, const char *address,
                                         unsigned timeout_ms, struct base_bytes *ret_events,
                                         struct base_bytes *ret_metrics) TORC_MUST_CHECK;

enum admin_verify_step { ADMIN_STEP_PAUSE, ADMIN_STEP_VIEW, ADMIN_STEP_SUM, ADMIN_STEP_DROP };

struct admin_step_question { /* Backup in lib/wire/backup.proto */
    enum admin_verify_step step;
    uint32_t group;
    uint64_t id, cut, slot;
    unsigned timeout_ms;
};
/* Returns the node's word, or TORC_TIMEOUT. Text and payload are valid until the next question. */
enum torc_status admin_caller_ask_step(struct admin_caller *caller, const char *address,
                                       uint32_t node, struct admin_step_question step,
                                       const char **ret_text,
                                       struct base_bytes *ret_payload) TORC_MUST_CHECK;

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

enum { ADMIN_PLACE_TIMEOUT_MS = 15000 };

#endif /* TORC_ADMIN_CLIENT_CALL_H */
