/*
 * admin/client/messages -- asks nodes in the messages of lib/wire/torc.proto. Commands use the typed functions of the
 * other headers instead; tools/allowed.txt lists the files that cannot.
 */
#ifndef TORC_ADMIN_CLIENT_MESSAGES_H
#define TORC_ADMIN_CLIENT_MESSAGES_H

#include "admin/client/call.h"
#include "lib/wire/torc.pb-c.h"

/* Makes a message, such as ADMIN_MESSAGE(PreferZone, prefer_zone, .zone = zone). */
#define ADMIN_MESSAGE(Type, name, ...)                                                             \
    ((Torc__Wire__##Type){PROTOBUF_C_MESSAGE_INIT(&torc__wire__##name##__descriptor), __VA_ARGS__})
/* Makes the request for a change of the map, such as ADMIN_PLACE(SET_INDEX, set_index, &change). */
#define ADMIN_PLACE(CASE, field, change)                                                           \
    ADMIN_MESSAGE(Place, place, .id = 1, .change_case = TORC__WIRE__PLACE__CHANGE_##CASE,          \
                  .field = (change))
/* Copies the request for admin/client/changes.h. */
struct admin_change admin_change_of(const Torc__Wire__Place *place);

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

/* Sends the question and waits for the answer. Returns as admin_caller_ask_report does. *ret_answer borrows its bytes
 * from `caller` until the next question, and may be NULL. */
enum torc_status admin_caller_ask(struct admin_caller *caller,
                                  const struct admin_question *question,
                                  struct wire_envelope *ret_answer) TORC_MUST_CHECK;

/* Returns the body of the answer after TORC_OK. It is valid until the next question. */
const void *admin_caller_body(const struct admin_caller *caller);
/* The same for a Place, an Init or a Backup. */
const Torc__Wire__Result *admin_caller_result(const struct admin_caller *caller);

/*
 * Asks the node at the address for its map, and for what the node knows beside it. The reply lacks
 * the map unless that is newer than `known_version`: 0 asks for any map, ADMIN_WITHOUT_MAP for none.
 * Returns as admin_caller_ask does. The reply is valid until the next question.
 */
#define ADMIN_WITHOUT_MAP UINT64_MAX
enum torc_status admin_caller_ask_map(struct admin_caller *caller, const char *address,
                                      uint64_t known_version, unsigned timeout_ms,
                                      const Torc__Wire__MapReply **ret_reply) TORC_MUST_CHECK;

/* These ask as admin_caller_ask does, and decode the answer. After TORC_OK, free the reply with its
 * free_unpacked. `ret_answer` may be NULL. */
enum torc_status admin_caller_ask_status(struct admin_caller *caller, const char *address,
                                         uint32_t node, const Torc__Wire__StatusRequest *request,
                                         unsigned timeout_ms, struct wire_envelope *ret_answer,
                                         Torc__Wire__StatusReply **ret_reply) TORC_MUST_CHECK;
enum torc_status admin_caller_ask_diagnostics(struct admin_caller *caller, const char *address,
                                              bool wants_callers, unsigned timeout_ms,
                                              Torc__Wire__Diagnostics **ret_reply) TORC_MUST_CHECK;

/* Asks each node that has answered for the status again, all at once. The arrays have the order of its nodes, and each
 * node gets a reply or else the reason why it has none. The caller frees the replies. */
struct admin_status;
void admin_status_ask_more(const struct admin_status *status,
                           const Torc__Wire__StatusRequest *request, unsigned timeout_ms,
                           Torc__Wire__StatusReply **ret_replies, const char **ret_reasons);

#endif /* TORC_ADMIN_CLIENT_MESSAGES_H */
