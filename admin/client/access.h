/*
 * admin/client/access -- reads and changes the access record of a cluster, and asks the nodes which
 * version they have stored. `map` is from admin_target_map.
 */
#ifndef TORC_ADMIN_CLIENT_ACCESS_H
#define TORC_ADMIN_CLIENT_ACCESS_H

#include "admin/cli/command.h"
#include "lib/access/record.h"
#include "admin/client/changes.h"
#include "ring/cluster/map.h"

struct admin_keyless { /* KeylessCaller */
    const char *address;
    const uint8_t *key; /* NET_KEY_SIZE bytes. NULL: the caller has named none. */
    uint64_t silent_ms;
};

struct admin_access_survey { /* The answers of all nodes that have an address. */
    struct admin_access_node {
        uint32_t id;
        const char *address; /* Borrowed from the map. */
        bool answers;
        /* As in AccessReply. */
        uint64_t version, stored_version;
        bool has_key, checks_keys;
        struct admin_keyless *keyless;
        size_t keyless_count;
        struct Torc__Wire__AccessReply *reply; /* Has the texts. */
    } nodes[CLUSTER_MAP_NODES_MAX];
    size_t count;
};

/* `wants_callers` is as in AccessRequest. */
void admin_access_survey(const struct cluster_map *map, bool wants_callers,
                         struct admin_access_survey *ret_survey);
void admin_access_survey_fini(struct admin_access_survey *survey);
/* Whether the node has this version or a newer one in its file. */
bool admin_access_has_confirmed(const struct admin_access_node *node, uint64_t version);
/* Why the node has not confirmed the version, in words that follow "it" (static memory). */
const char *admin_access_obstacle(const struct admin_access_node *node, uint64_t version);
/* Surveys the nodes until all that answer have confirmed the version, for a few seconds at most. Returns
 * whether all nodes have. */
bool admin_access_await(const struct cluster_map *map, uint64_t version,
                        struct admin_access_survey *ret_survey);

#define ADMIN_ACCESS_UNREAD ADMIN_WORDED(ACCESS_UNREAD)

/* Replaces `record` by the newest that a node has. If the map names none, the record stays as it is.
 * Returns false if no node that answers has the map's version, which ADMIN_ACCESS_UNREAD tells people. */
bool admin_access_read(const struct cluster_map *map, struct access_record *record) TORC_MUST_CHECK;
/* The same. Returns 0, or 1 after it has printed the reason. */
int admin_access_read_or_fail(const struct cluster_map *map, struct access_record *record);
/* As admin_access_read, but without the access keys, so the role `backup` is enough. */
bool admin_access_read_users(const struct cluster_map *map,
                             struct access_record *record) TORC_MUST_CHECK;

/* Asks one node for the users, and goes on if that is denied. TORC_OK: they have replaced `record`. */
enum torc_status admin_access_ask_users(struct admin_caller *caller, const char *address,
                                        struct access_record *record) TORC_MUST_CHECK;

/*
 * Has the placement group make the edit, on whatever version the record has: it tries again if another change came
 * between. So an edit that depends on the record's content must use admin_change_send instead. A record of *ret_version
 * or newer has the change. Statuses as for admin_change_send and access_change_apply.
 */
struct admin_outcome admin_access_send(const struct cluster_map *map, struct admin_access_edit edit,
                                       uint64_t *ret_version);

#endif /* TORC_ADMIN_CLIENT_ACCESS_H */
