/*
 * admin/client/cut/client -- what all parts of a tool that reads cuts share: the time, and the way to the nodes.
 *
 * No part is called back. An answer is only stored, and the tool then lets the parts go on.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_CLIENT_H
#define TORC_ADMIN_CLIENT_CUT_CLIENT_H

#include "admin/client/cut/instant.h"

/* A part returns one of these when it is asked to go on. */
enum admin_step {
    ADMIN_GOES_ON, /* Call it again. */
    ADMIN_WAITS,   /* It waits for an answer, an archive, or a time (cut_wake_at). */
    ADMIN_DONE,
    ADMIN_FAILED,
};

/* The questions of admin/client/cut/instant count from 1 on. */
#define CUT_FIRST_QUESTION (UINT64_C(1) << 63)

struct cut_client {
    const struct base_allocator *allocator;
    admin_sender *send;
    void *context;
    const struct cluster_map *map; /* The newest that a cut has seen. */
    uint64_t now_us, due_us;
    uint64_t question; /* The id of the last one. */
    struct cut_reader *readers;
};

/* Borrows `map`, which may change. */
static inline struct cut_client cut_client_of(const struct admin_instant_config *config,
                                              const struct cluster_map *map, uint64_t now_us)
{
    return (struct cut_client){.allocator = config->allocator,
                               .send = config->send,
                               .context = config->context,
                               .map = map,
                               .now_us = now_us,
                               .question = CUT_FIRST_QUESTION};
}

static inline void cut_wake_at(struct cut_client *client, uint64_t at_us)
{
    client->due_us = base_earlier(client->due_us, at_us);
}

/* False: nothing was sent. */
bool cut_send(const struct cut_client *client, uint32_t node, struct admin_message message);

/* ---- The recorder's messages. It repeats them if they are lost. ---- */

/* Gives the report to all nodes. */
void cut_tell_report(struct cut_client *client, const struct admin_tool_report *report);
/* Has the node trim its journals (shard/node/backup/steps.h). */
void cut_tell_trim(struct cut_client *client, uint32_t node, struct base_bytes arguments);
void cut_ask_users(const struct cut_client *client, uint32_t node, uint64_t known_version);
/* These ask for a change of the map, if its settings are still those of the client's map. Only the leader of the
 * placement group acts on it. The second marks the cluster as superseded, and returns the id of its RESULT. */
void cut_place_history(struct cut_client *client, uint64_t history, uint64_t journal_size_max,
                       const char *archive);
uint64_t cut_place_superseded(struct cut_client *client);

/* ---- Views ---- */

struct cut_views { /* The views of one cut. */
    uint64_t cut, taken_us, kept_us;
    uint32_t nodes[CLUSTER_MAP_NODES_MAX];
    size_t count; /* 0: they have ended. */
};

/* Tells the nodes from time to time that the views are still needed. Call it in each tick. */
void cut_views_keep(struct cut_client *client, struct cut_views *views);
/* A node that misses the message drops its view after some seconds. */
void cut_views_end(struct cut_client *client, struct cut_views *views);

#endif /* TORC_ADMIN_CLIENT_CUT_CLIENT_H */
