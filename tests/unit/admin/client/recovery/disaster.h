/* Five nodes with groups 0 to 2, of which nodes 1 and 2 have survived. Tests change what they have. */
#ifndef TORC_TESTS_UNIT_ADMIN_CLIENT_RECOVERY_DISASTER_H
#define TORC_TESTS_UNIT_ADMIN_CLIENT_RECOVERY_DISASTER_H

#include "admin/client/recovery/plan.h"
#include "lib/base/version.h"
#include "ring/cluster/codec.h"
#include "tests/lib/simple_map.h"

enum { NODES = 5, SURVIVORS = 2, GROUPS = 3, VNODE_BITS = 2, SILENCE_MS = 60000 };
#define TIME_MS UINT64_C(1767323045678) /* 2026-01-02T03:04:05Z */

static struct admin_recover_survey survey;
static uint32_t lost[NODES] = {3, 4, 5};
static struct admin_recover_wish wish;

static struct survivor {
    Torc__Wire__RecoverLook look;
    Torc__Wire__SilentPeer peers[NODES], *peer_list[NODES]; /* peers[N - 1] is about node N. */
    ProtobufCBinaryData noted[NODES];
    Torc__Wire__ReplicaLook replicas[GROUPS], *replica_list[GROUPS];
    struct members {
        Torc__Wire__Group group;
        Torc__Wire__Replica replicas[CONSENSUS_MEMBERS_MAX], *list[CONSENSUS_MEMBERS_MAX];
    } members[GROUPS];
} survivors[SURVIVORS];

static inline Torc__Wire__ReplicaLook *replica_of(uint32_t node, uint32_t group)
{
    return &survivors[node - 1].replicas[group];
}

static inline void set_up_survivor(uint32_t at)
{
    struct survivor *node = &survivors[at];
    torc__wire__recover_look__init(&node->look);
    node->look.node = survey.nodes[at] = at + 1;
    node->look.storage = (ProtobufCBinaryData){WIRE_ID_SIZE, survey.map.nodes[at].storage.bytes};
    node->look.map_version = 1;
    node->look.survivors = node->noted;
    node->look.peers = node->peer_list;
    for (uint32_t i = 0; i < NODES; i++) {
        node->noted[i] = (ProtobufCBinaryData){WIRE_ID_SIZE, survey.map.nodes[i].storage.bytes};
        torc__wire__silent_peer__init(&node->peers[i]);
        node->peers[i].node = i + 1;
        node->peers[i].silent_ms = i < SURVIVORS ? 0 : SILENCE_MS;
        if (i != at)
            node->peer_list[node->look.n_peers++] = &node->peers[i];
    }
    node->look.replicas = node->replica_list;
    for (uint32_t g = 0; g < GROUPS; g++) {
        struct members *members = &node->members[g];
        Torc__Wire__ReplicaLook *replica = &node->replicas[g];
        torc__wire__replica_look__init(replica);
        cluster_group_message(&survey.map.groups[g], &members->group, members->replicas,
                              members->list);
        replica->group = &members->group;
        replica->replica = survey.map.groups[g].replicas[at].id;
        replica->usable = replica->votes = true;
        replica->decided = replica->kept = 10;
        replica->time_ms = g == 0 ? 0 : TIME_MS;
        node->replica_list[node->look.n_replicas++] = replica;
    }
    survey.looks[at] = &node->look;
}

static inline void set_up(void)
{
    simple_map_init(&survey.map, NODES, GROUPS - 1, VNODE_BITS);
    survey.map.feature_level = TORC_LEVEL_MAX;
    survey.count = SURVIVORS;
    wish = (struct admin_recover_wish){.lost = lost, .lost_count = 3, .silence_ms = SILENCE_MS};
    for (uint32_t at = 0; at < SURVIVORS; at++)
        set_up_survivor(at);
}

static inline void tear_down(void)
{
    cluster_map_fini(&survey.map);
}

/* Makes nodes 1 to 3 the group's only members, so that the survivors are a majority. */
static inline void keep_majority(uint32_t group)
{
    for (uint32_t node = 1; node <= SURVIVORS; node++)
        replica_of(node, group)->group->n_replicas = 3;
}

/* The effects of FENCE and FORCE on a node. */
static inline void fence(uint32_t node, uint32_t number, size_t survivor_count)
{
    survivors[node - 1].look.number = survivors[node - 1].look.hold = number;
    survivors[node - 1].look.n_survivors = survivor_count;
}

static inline void force(uint32_t node, uint32_t group)
{
    Torc__Wire__ReplicaLook *replica = replica_of(node, group);
    replica->group->replicas[0] = &survivors[node - 1].members[group].replicas[node - 1];
    replica->group->n_replicas = 1;
    replica->decided = replica->kept = (uint64_t)survivors[node - 1].look.number << 32;
    replica->forced = true;
    replica->stopped = false;
}

#endif /* TORC_TESTS_UNIT_ADMIN_CLIENT_RECOVERY_DISASTER_H */
