/*
 * admin/client/requests -- makes the messages of the recorder, the standby loader and the importer, and reads the answers.
 * It waits for no answer. Pure.
 */
#ifndef TORC_ADMIN_CLIENT_REQUESTS_H
#define TORC_ADMIN_CLIENT_REQUESTS_H

#include "admin/client/reports.h"
#include "lib/wire/body.h"
#include "ring/cluster/map.h"

struct admin_message { /* It borrows all its parts. Outside admin/client, it is only passed on. */
    enum wire_type type;
    const ProtobufCMessage *body;
    struct base_bytes payload;
};

#define ADMIN_BARE(of_type, message)                                                               \
    ((struct admin_message){.type = (of_type), .body = &(message).base}) /* Without a payload. */

/* Sends the message, or loses it. Must not call the sender back. False: there is no connection, and nothing was sent. */
typedef bool admin_sender(void *context, const struct cluster_map_node *node,
                          struct admin_message message);

/* These give one message to `send`, and return its result. */

/* The node shows the report in its status and metrics. The trouble may be NULL. */
bool admin_request_report(admin_sender *send, void *context, const struct cluster_map_node *node,
                          uint64_t id, const struct admin_tool_report *report);
/* Asks only for the version of the node's map. */
bool admin_request_map_version(admin_sender *send, void *context,
                               const struct cluster_map_node *node);
/* `request` is one encoded request (lib/wire/op.h). */
bool admin_request_shard(admin_sender *send, void *context, const struct cluster_map_node *node,
                         uint32_t group, uint64_t sequence, struct base_bytes request);

struct admin_answer { /* The fields that the type of the message lacks are zero. */
    /* RESULT, BACKUP_REPLY and DENIED: */
    uint64_t id;
    enum torc_status status;
    const char *text;
    uint32_t group, leader_node, answer_count; /* REPLY */
    uint64_t map_version;                      /* MAP */
};

/* `body` is the decoded body of the envelope, and has the text. */
struct admin_answer admin_answer_of(const struct wire_envelope *envelope, const void *body);

#endif /* TORC_ADMIN_CLIENT_REQUESTS_H */
