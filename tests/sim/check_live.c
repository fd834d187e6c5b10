/* Checks that every request gets its outcome in time, and not before its deadline without a reason;
 * and that everything comes to rest after the last fault. A lost wake-up or a lock that nobody
 * releases shows here. Deadlines are kept by router/courier/deadlines.c. */
#include <string.h>

#include "shard/machine/format/keys.h"
#include "tests/sim/checks.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"
#include "tests/sim/stream.h"

enum { CHECK_CLOCK_US = 50000, CHECK_LATE_US = 2000000, CHECK_JOINED_SHARE = 8 };

/* A whole router limits the operations of all its clients together, and a command on several keys
 * waits until there is room for all of them. Abandoned operations are ahead of it as well. Returns
 * how many timeouts that may take. */
static uint32_t timeouts_of_router(const struct sim *sim)
{
    uint32_t most = sim->options.inflight_max, together = CLIENT_TOGETHER_MAX;
    uint32_t at_once = most > together ? most - together + 1 : 1;
    return SIM_CLIENTS_MAX * SIM_TASKS_MAX / at_once + 1;
}

/* A whole router replies in order, and may run a pipeline as one batch. So a read also waits for its pipeline's writes. */
static bool awaits_write(const struct sim *sim, const struct sim_task *task)
{
    const struct sim_client *client = &sim->clients[task->client];
    for (uint32_t i = 0; sim->routers[client->router].is_whole && i < SIM_TASKS_MAX; i++) {
        if (client->tasks[i].is_in_write && (i < task->index || client->tasks[i].busy))
            return true;
    }
    return task->is_in_write;
}

void check_outcome_in_time(struct sim *sim, const struct sim_task *task)
{
    const struct sim_router *router = &sim->routers[sim->clients[task->client].router];
    uint64_t deaf_us = sim->clients[task->client].stream->deaf_until_us;
    uint64_t from_us = task->asked_us > deaf_us ? task->asked_us : deaf_us;
    if (router->stalled_until_us > from_us) /* A suspended router answers nobody. */
        from_us = base_earlier(router->stalled_until_us, sim->now_us);
    /* A whole router starts only some commands of a connection at once, and none while too many
     * bytes of replies are unread. Each command may have to wait for those before it. */
    uint32_t timeouts = router->is_whole ? task->index + 1 : 1;
    if (sim->clients[task->client].stream->writes_first)
        /* It reads the first reply only after the router has taken the last command. */
        timeouts = SIM_TASKS_MAX;
    if (router->is_whole)
        timeouts += timeouts_of_router(sim);
    uint64_t timeout_us = 1000ull * sim->options.request_timeout_ms;
    /* A router waits in steps for the outcome of a write that a live leader may have taken. Only faults need many. */
    uint64_t steps = !awaits_write(sim, task) ? 0 : task->is_final ? 5 : ROUTER_OUTCOME_WAIT_S;
    uint64_t taken_us = steps * base_earlier(timeout_us / 4, 1000000);
    uint64_t most_us = timeout_us * timeouts + taken_us + CHECK_LATE_US;
    if (sim->now_us - from_us > most_us)
        sim_fail(sim, "liveness", "client %u waited %llu us for an outcome", task->client + 1,
                 (unsigned long long)(sim->now_us - task->asked_us));
}

#define FAULT_BIT(name) (UINT64_C(1) << SIM_FAULT_##name)
static const uint64_t unclear_times =
    FAULT_BIT(clocks) | FAULT_BIT(jumps) | FAULT_BIT(drift) | FAULT_BIT(slow_links) |
    FAULT_BIT(stragglers) | FAULT_BIT(pauses) | FAULT_BIT(long_pauses) | FAULT_BIT(slow_nodes);
#undef FAULT_BIT

/* Returns the shortest time after which a request may be given up. A request that joins an older
 * one for the same group has only the rest of that one's deadline; it joins none that has used more
 * than CHECK_JOINED_SHARE says. "Too late" may be said earlier: at once where clocks are wrong or
 * messages late, and otherwise after the time that the group lets a router plan with. */
static uint64_t least_wait_us(const struct sim *sim, const struct sim_task *task, bool too_late)
{
    uint64_t all_us = 1000ull * sim->options.request_timeout_ms;
    uint64_t least_us = task->timeout_us != 0 ? task->timeout_us : all_us;
    uint64_t most_us = 1000ull * sim->options.node.request_time_max_ms;
    least_us -= least_us / CHECK_JOINED_SHARE;
    if (!too_late)
        return least_us;
    if ((sim->options.faults & unclear_times) != 0)
        return 0;
    least_us = least_us < most_us / 2 ? least_us : most_us / 2;
    return least_us > CHECK_CLOCK_US ? least_us - CHECK_CLOCK_US : 0;
}

void check_outcome_not_early(struct sim *sim, const struct sim_task *task,
                             const struct router_outcome *outcome)
{
    bool is_refused =
        outcome->reason != NULL && (strcmp(outcome->reason, CLIENT_READ_ONLY) == 0 ||
                                    strcmp(outcome->reason, CLIENT_NEEDS_UPGRADE) == 0);
    bool given_up = !is_refused && outcome != &client_no_time &&
                    (outcome->type == ROUTER_UNKNOWN || outcome->type == ROUTER_NOTHING_DONE);
    bool too_late = outcome->reason != NULL &&
                    strncmp(outcome->reason, CLIENT_TOO_LATE, strlen(CLIENT_TOO_LATE)) == 0;
    uint64_t waited_us = sim->now_us - task->asked_us;
    /* A commit has the deadline of its oldest transaction. If its outcome is unknown, its reads time out. */
    if (task->is_batched &&
        (outcome->type == ROUTER_UNKNOWN ||
         (!wire_op_writes(task->op.type) &&
          client_router_unknown(sim, &sim->clients[task->client]) != task->unknown_before)))
        return;
    /* A write that has waited for half of its time need not be sent: its outcome might become unknown. */
    bool is_shed = outcome->type == ROUTER_NOTHING_DONE && outcome->reason != NULL &&
                   strncmp(outcome->reason, CLIENT_OVERLOADED, strlen(CLIENT_OVERLOADED)) == 0;
    if (given_up && waited_us < least_wait_us(sim, task, too_late) / (is_shed ? 2 : 1))
        sim_fail(sim, "deadline",
                 "client %u hears after only %llu us that operation %d on %s was given up: %s",
                 task->client + 1, (unsigned long long)waited_us, (int)task->op.type,
                 sim->keys[task->key].name,
                 outcome->reason != NULL ? outcome->reason : "no reason");
}

static bool has_rows(const struct sim_host *host, uint32_t group)
{
    static const char spaces[] = SHARD_KEY_SPACES;
    bool any = false;
    for (const char *space = spaces; *space != '\0' && !any; space++) {
        uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
        struct base_bytes key, value;
        shard_key_space_write(first, *space, group);
        shard_key_space_end_write(end, *space, group);
        struct store_iterator *rows =
            store_kv_iterate(host->gather, NULL, base_bytes_of(first, sizeof(first)),
                             base_bytes_of(end, sizeof(end)));
        any = store_iterator_next(rows, &key, &value) != TORC_NOT_FOUND;
        store_iterator_free(rows);
    }
    return any;
}

/* Returns true if no node has anything of the group, but those of `members`. NULL: it has none. */
static bool nothing_is_left(const struct sim *sim, uint32_t group,
                            const struct cluster_map_group *members)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        const struct sim_host *host = &sim->hosts[i];
        struct consensus_info info;
        if (host->lost || (members != NULL && cluster_map_replica_on(members, host->id) != NULL))
            continue;
        if (host->node == NULL || shard_node_replica_info(host->node, group, &info) ||
            has_rows(host, group))
            return false;
    }
    return true;
}

/* Returns true if the map dropped the group before the node's replica had begun. A replica starts
 * only when the map marks its id, so this one never will. */
static bool is_never_born(const struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct cluster_map *map = moves_map(sim);
    struct consensus_info info;
    return map != NULL && group < map->next_group && cluster_map_find_group(map, group) == NULL &&
           host->node != NULL && !shard_node_replica_info(host->node, group, &info) &&
           !ledger_replica(sim->ledger, group, host->index)->has_begun;
}

/* Returns true if the node dropped a damaged REPLICA record or wrote it again, and the map had marked
 * the id for the damaged one. The node gives such a replica up, also after its log has dropped the damage. */
static bool has_lost_birth(const struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct cluster_map *map = moves_map(sim);
    const struct cluster_map_group *found = map == NULL ? NULL : cluster_map_find_group(map, group);
    if (found == NULL || group == CLUSTER_PLACEMENT_GROUP || !host->log_harmed)
        return false;
    const struct cluster_map_replica *marked = cluster_map_replica_on(found, host->id);
    const struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    bool lacks_record =
        marked->used_by != replica->birth_incarnation || (replica->damaged && replica->drop_logged);
    return marked->used && lacks_record && !replica->has_begun;
}

/* A recovery gives up a replica that was not born yet. A node that is to leave does not build it again. */
static bool stays_unborn(const struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct cluster_map *map = moves_map(sim);
    const struct cluster_map_node *node = map == NULL ? NULL : cluster_map_find_node(map, host->id);
    struct consensus_info info;
    return node != NULL && node->state != CLUSTER_NODE_ACTIVE && host->node != NULL &&
           !shard_node_replica_info(host->node, group, &info);
}

/* Returns true if the node's replica must vote and catch up after the faults. */
static bool must_take_part(const struct sim *sim, const struct sim_host *host, uint32_t group)
{
    if (recover_is_wanted(sim)) /* There may be no node for a successor. */
        return !host->lost && !stays_unborn(sim, host, group);
    if (repairs_are_wanted(sim))
        return true; /* Lost replicas get successors. */
    return !host->lost && (host->damaged_groups >> group & 1) == 0 &&
           !is_never_born(sim, host, group) && !has_lost_birth(sim, host, group);
}

/* Faults take at most a minority, so only replicas that are never born can make this false. */
static bool has_majority(const struct sim *sim, uint32_t group)
{
    const struct cluster_map_group *members = &sim->groups[group];
    uint32_t count = 0;
    for (uint32_t i = 0; i < members->replica_count; i++)
        count += must_take_part(sim, &sim->hosts[members->replicas[i].node - 1], group);
    return count > members->replica_count / 2;
}

/* Returns the members by the group's log, or NULL if they are not known. */
static const struct consensus_members *members_of(struct sim *sim, uint32_t group)
{
    if (ledger_follows(sim, group))
        return ledger_decided_members(sim->ledger, group, UINT64_MAX);
    const struct sim_host *leader = host_leader(sim, group);
    return leader == NULL ? NULL : shard_node_members(leader->node, group);
}

/* Returns true if the map and the log have the same members: whole voters, on active nodes. */
static bool is_repaired(struct sim *sim, const struct cluster_map *map, uint32_t group)
{
    const struct cluster_map_group *wanted =
        map == NULL ? NULL : cluster_map_find_group(map, group);
    const struct consensus_members *members = members_of(sim, group);
    if (wanted == NULL || members == NULL || wanted->replica_count != sim->options.replicas ||
        members->count != wanted->replica_count)
        return false;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct cluster_map_replica *replica = &wanted->replicas[i];
        if (replica->id != members->list[i].replica || !members->list[i].voter || !replica->voter ||
            replica->fate != CLUSTER_STAYS ||
            cluster_map_find_node(map, replica->node)->state != CLUSTER_NODE_ACTIVE ||
            (sim->hosts[replica->node - 1].damaged_groups >> group & 1) != 0)
            return false;
    }
    return nothing_is_left(sim, group, wanted);
}

static bool group_at_rest(struct sim *sim, uint32_t group)
{
    const struct cluster_map *map = moves_map(sim);
    if (map != NULL && cluster_map_has_closed(map, group))
        return nothing_is_left(sim, group, NULL);
    bool lacks_nodes = recover_is_wanted(sim) && check_recover_lacks_nodes(sim);
    if (repairs_are_wanted(sim) && !lacks_nodes && !is_repaired(sim, map, group))
        return false;
    if (!lacks_nodes && !has_majority(sim, group))
        return true;
    /* A group that is being removed must be gone first. */
    if (map != NULL) {
        const struct cluster_map_group *found = cluster_map_find_group(map, group);
        if (found == NULL || found->closing)
            return false;
    }
    const struct sim_host *leads = host_leader(sim, group);
    struct consensus_info leader;
    /* Followers may still hold entries of deposed leaders behind it. */
    if (leads == NULL || !shard_node_replica_info(leads->node, group, &leader) ||
        leader.last != leader.decided || !indexes_are_at_rest(sim, leads, group))
        return false;
    /* A lock belongs to a transaction that is under way, and none is any more. */
    struct shard_machine_info state;
    if (shard_node_machine_info(leads->node, group, &state) &&
        state.txn_prepared + state.txn_unfinished > 0)
        return false;
    const struct cluster_map_group *members = &sim->groups[group];
    for (uint32_t i = 0; i < members->replica_count; i++) {
        const struct sim_host *host = &sim->hosts[members->replicas[i].node - 1];
        struct consensus_info info;
        if (!must_take_part(sim, host, group))
            continue; /* It may be behind, or down. */
        if (host->node == NULL)
            return false;
        if (!shard_node_replica_info(host->node, group, &info) ||
            host->applied[group] != leader.last)
            return false;
    }
    return true;
}

bool check_at_rest(struct sim *sim)
{
    if (!client_all_read(sim))
        return false;
    for (uint32_t i = 0; i < sim->options.routers; i++) {
        if (router_courier_inflight(sim_router_courier(&sim->routers[i])) > 0)
            return false;
    }
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        if (!group_at_rest(sim, g))
            return false;
    }
    if (sim->options.narrowing.orders && !resize_is_at_rest(sim))
        return false;
    if (zones_are_wanted(sim) && !zones_are_at_rest(sim, moves_map(sim)))
        return false;
    return check_recover_at_rest(sim) && check_moves_at_rest(sim);
}

static void report_members(struct sim *sim)
{
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        const struct cluster_map_group *group = &sim->groups[g];
        const struct consensus_members *members = members_of(sim, g);
        fprintf(stderr, "group %u: voters %#x; in the map:", g,
                members == NULL ? 0 : ledger_voters(members));
        for (const struct cluster_map_replica *at = group->replicas;
             at < group->replicas + group->replica_count; at++)
            fprintf(stderr, " %llu on %u%s%s%s;", (unsigned long long)at->id, at->node,
                    at->used ? "" : " unused", at->voter ? "" : " learns",
                    at->fate == CLUSTER_STAYS ? "" : " leaves");
        fputc('\n', stderr);
    }
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++)
        fprintf(stderr, "node %u: map %llu, damaged groups %#x%s\n", host->id,
                (unsigned long long)host->map_version, host->damaged_groups,
                host->lost           ? ", lost"
                : host->node == NULL ? ", down"
                                     : "");
}

void check_live_report(struct sim *sim)
{
    if (sim->options.narrowing.orders)
        resize_report(sim);
    report_members(sim);
    fprintf(stderr, "keys read: %u of %u\n", sim->keys_read, sim->key_count);
    for (uint32_t i = 0; i < sim->options.clients; i++) {
        const struct sim_client *client = &sim->clients[i];
        fprintf(stderr, "client %u: %u in flight, connection in state %d%s\n", i + 1,
                (unsigned)client->in_flight, (int)client->stream->state,
                client->resting ? ", rests" : "");
    }
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        const struct sim_host *host = &sim->hosts[i];
        for (uint32_t g = 0; g <= sim->group_last; g++) {
            struct consensus_info info;
            if (host->node == NULL || !shard_node_replica_info(host->node, g, &info))
                continue;
            fprintf(stderr,
                    "node %u group %u: role %d leader %llu%s decided %llu applied %llu/%llu last "
                    "%llu%s\n",
                    host->id, g, (int)info.role, (unsigned long long)info.leader,
                    info.serving ? " serving" : "", (unsigned long long)info.decided,
                    (unsigned long long)info.applied, (unsigned long long)host->applied[g],
                    (unsigned long long)info.last,
                    info.installing          ? " installing"
                    : info.behind_compaction ? " behind compaction"
                                             : "");
        }
    }
    rounds_report(sim);
    check_moves_report(sim);
    for (uint32_t i = 0; i < sim->options.clients * SIM_TASKS_MAX; i++) {
        const struct sim_client *client = &sim->clients[i / SIM_TASKS_MAX];
        const struct sim_task *task = &client->tasks[i % SIM_TASKS_MAX];
        if (task->busy)
            fprintf(stderr, "client %u waits at router %u for key %s since %llu us\n",
                    client->index + 1, client->router + 1, sim->keys[task->key].name,
                    (unsigned long long)task->asked_us);
    }
}
