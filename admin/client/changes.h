/*
 * admin/client/changes -- makes the changes of the cluster map, and of single nodes, and sends them:
 *
 *     return admin_outcome_check(admin_change_send(map, admin_change_prefer_zone("east")));
 *
 * A change copies its arguments, and the function that sends it frees it. Place in lib/wire/torc.proto explains each.
 */
#ifndef TORC_ADMIN_CLIENT_CHANGES_H
#define TORC_ADMIN_CLIENT_CHANGES_H

#include "admin/cli/error.h"
#include "admin/client/call.h"
#include "lib/access/record.h"
#include "ring/cluster/addresses.h"
#include "ring/plan/nodes/repair.h"

struct admin_change {
    struct Torc__Wire__Place *message;
    uint32_t
        leader; /* Not 0: this node is asked first, so that an unreachable one costs no time. */
    unsigned timeout_ms; /* 0: ADMIN_PLACE_TIMEOUT_MS. */
};

struct admin_outcome {
    enum torc_status status;
    bool has_answer;        /* The status is a node's word. */
    bool is_repeated;       /* A try before the last one may have made the change. */
    struct admin_error why; /* Unless TORC_OK: the reason for people, without a full stop. */
};

/*
 * Asks the leader of the placement group for the change. Finds the leader among the nodes of `map`, and repeats the
 * request until the leader reports the outcome. So the leader may get the same change more than once. All changes can
 * be repeated safely, but the second answer to two of them looks as if somebody else had made the change. The
 * caller must then check the new map:
 *   AddGroup                    TORC_EXISTS
 *   SetTargets of one version   TORC_STALE
 *
 * TORC_OK: the leader's map has the change, and other nodes follow.
 * TORC_TIMEOUT: no leader answered in time, and the change may still be made. Or `map` is NULL, and nothing was sent.
 * Others: the leader refused the change, and nothing has changed (ring/cluster/change.h lists them).
 */
struct admin_outcome admin_change_send(const struct cluster_map *map, struct admin_change change);
/* Asks one node, once. Without an answer, the status is as for any question (admin_caller_failure). */
struct admin_outcome admin_change_tell(struct admin_caller *caller, const char *address,
                                       uint32_t node, struct admin_change change,
                                       unsigned timeout_ms);
/* Returns 0, or 1 after it has printed the reason. */
int admin_outcome_check(struct admin_outcome outcome);

/* ---- Nodes, replicas and vnodes. A `decision` may be NULL, and a `map_version` of 0 fits any map. ---- */

struct admin_change admin_change_add_node(const struct cluster_map_node *node, uint32_t replaces);
struct admin_change admin_change_node_state(uint32_t node, enum cluster_node_state state);
struct admin_change admin_change_node_address(uint32_t node, const char *address);
struct admin_change admin_change_node_zone(uint32_t node, const char *zone);
struct admin_change admin_change_prefer_zone(const char *zone);
struct admin_change admin_change_replicas(const struct cluster_replacement *steps, size_t count);
struct admin_change admin_change_targets(uint32_t *vnodes, uint32_t *targets, size_t count,
                                         const struct cluster_decision *decision);
struct admin_change admin_change_moves(bool paused, uint64_t bytes_max);
/* Keeps the weights of this map. */
struct admin_change admin_change_measure(const struct cluster_map *map, enum cluster_measure by);
struct admin_change admin_change_balancer(const struct cluster_auto_balance *automatic);

/* ---- Orders ---- */

struct admin_change admin_change_give_order(const struct cluster_order *wish);
/* Takes the order back, or with `stops` ends it as it stands. */
struct admin_change admin_change_end_order(uint32_t number, bool stops);

/* For an order that the map does not store: takes the next change of its planner (ring/order/step.h), and advances the
 * order past it. The change lacks the order's step, which the map would refuse. If it adds a shard, that gets the mark
 * of the order's command, and *ret_added is its id, or else 0. Returns false if all changes are made. */
struct order_changes;
bool admin_change_next(struct order_changes *changes, struct cluster_order *order,
                       struct admin_change *ret_change, uint32_t *ret_added);

/* ---- Settings ---- */

struct admin_config_edit {
    enum cluster_program program;
    struct cluster_stored_setting setting;
    bool unsets;
};

struct admin_access_edit { /* As lib/access/change.h describes it. */
    uint64_t version;
    const struct access_key *add_keys;
    const char *const *revoke_names;
    const struct access_user *set_users;
    const struct base_bytes *delete_users;
    size_t add_count, revoke_count, set_count, delete_count;
    bool deletes_all_users;
};

struct admin_loading { /* SetLoading */
    const char *source;
    bool begins, renews;
    enum wire_mark mark;
    uint64_t settings_version;
};

/* With `of_stored_data`, it is for one node. */
struct admin_change admin_change_level(uint32_t level, bool of_stored_data);
/* `string_size_max` 0: that limit stays. */
struct admin_change admin_change_limits(const struct wire_limits *limits, uint32_t string_size_max);
struct admin_change admin_change_loading(struct admin_loading loading);
struct admin_change admin_change_index(const struct wire_index *index, bool removes);
struct admin_change admin_change_quota(uint8_t database, uint64_t bytes);
struct admin_change admin_change_keyspace_events(uint32_t classes);
struct admin_change admin_change_end_history(const struct cluster_map_settings *settings);
struct admin_change admin_change_config(const struct admin_config_edit *edits, size_t count,
                                        uint64_t version);
struct admin_change admin_change_access(const struct admin_access_edit *edit);
/* Makes the edit in a copy of the record, as access_change_apply does. */
enum torc_status admin_change_access_copy(struct access_record *record,
                                          const struct admin_access_edit *edit,
                                          const char **ret_text);

/* ---- For one node ---- */

struct admin_change admin_change_transfer(const uint32_t *groups, const uint32_t *nodes,
                                          size_t count, bool unpins);
/* Keeps the node from handing the group on to balance the leaders. A transfer that `unpins` ends all pins. */
struct admin_change admin_change_pin(uint32_t group);
struct admin_change admin_change_known_addresses(const struct cluster_addresses *known);
struct admin_change admin_change_own_address(const char *address, uint64_t map_version);
struct admin_change admin_change_forget_routers(uint32_t *instances, size_t count,
                                                bool expects_none);

#endif /* TORC_ADMIN_CLIENT_CHANGES_H */
