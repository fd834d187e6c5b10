/*
 * Checks that a cluster below the lowest served level only waits for its raise. Routers and leaders assume that
 * level, so they would write entries that an old node applies differently, or not at all.
 *
 * Also checks that the migrations of old rows end. check_rows.c compares their results with the rows.
 */
#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "shard/machine/state/bytes.h"
#include "shard/machine/state/counts.h"
#include "shard/machine/state/first_count.h"
#include "tests/sim/checks.h"
#include "tests/sim/resp.h"
#include "tests/sim/sim.h"

enum { STEP_US = 10000, MIGRATIONS_US_MAX = 30000000, MARK_US_MAX = 1000000 };

static bool is_present_release(const struct sim *sim)
{
    return sim->old_logs.release == SIM_PRESENT_RELEASE;
}

/* A log with such an operation would come from no release, and prove nothing. */
static void check_old_operations(struct sim *sim, const struct wire_entry *entry, uint32_t level)
{
    for (struct base_bytes rest = entry->requests; rest.size > 0;) {
        struct wire_request request = wire_request_reread(rest);
        struct wire_op op;
        for (size_t cursor = 0; wire_op_next(&request, &cursor, &op);) {
            if (wire_op_info(op.type)->level > level)
                sim_fail(sim, "setup", "the old release proposes %s at level %u",
                         wire_op_info(op.type)->name, level);
            sim->coverage->old_collections_written +=
                wire_op_info(op.type)->kind == WIRE_KIND_PAGES;
        }
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
    sim->coverage->old_entries++;
}

void check_level_proposed(struct sim *sim, const struct sim_host *host,
                          const struct store_record *record)
{
    struct wire_entry entry;
    /* A new leader proposes the undecided entries of old ones again, as they are. */
    bool is_own = record->origin.node == host->id &&
                  record->origin.incarnation == host->superblock.incarnation;
    if (!is_own || record->group == CLUSTER_PLACEMENT_GROUP || record->tag != CONSENSUS_VALUE ||
        wire_entry_read(record->payload, &entry) != TORC_OK)
        return;
    if (!is_present_release(sim))
        check_old_operations(sim, &entry, shard_node_map(host->node)->feature_level);
    else if (entry.level < TORC_LEVEL_SERVED)
        sim_fail(sim, "levels", "group %u, slot %llu: node %u proposes an entry of level %u",
                 record->group, (unsigned long long)record->slot, host->id, entry.level);
}

void check_level_sent(struct sim *sim, const struct sim_host *host,
                      const struct wire_envelope *envelope)
{
    enum wire_type type = envelope->type;
    bool is_of_replica = type == WIRE_TYPE_CONSENSUS || type == WIRE_TYPE_SNAPSHOT ||
                         type == WIRE_TYPE_TRANSACTION || type == WIRE_TYPE_MOVE;
    if (is_of_replica && is_present_release(sim) &&
        host->superblock.feature_level < TORC_LEVEL_SERVED)
        sim_fail(sim, "levels",
                 "node %u sends a message of type %s, and its data is marked with %u", host->id,
                 wire_type_name(type), host->superblock.feature_level);
}

void check_level_executed(struct sim *sim, const struct sim_host *host)
{
    uint32_t level = shard_node_map(host->node)->feature_level;
    if (is_present_release(sim) && level < TORC_LEVEL_SERVED)
        sim_fail(sim, "levels", "node %u executes a request, and its map has the level %u",
                 host->id, level);
}

void check_level_answered(struct sim *sim, const struct sim_task *task)
{
    if (sim->old_logs.awaits_raise && task->asked_us > sim->old_logs.stopped_us)
        sim_fail(sim, "levels", "client %u is served before the level is raised", task->client + 1);
}

bool check_level_refused(struct sim *sim, struct base_bytes error)
{
    bool is_refusal =
        sim->old_logs.stopped_us != 0 && resp_begins(error, "LOADING " ROUTER_NEEDS_UPGRADE);
    sim->coverage->old_commands_refused += is_refusal;
    return is_refusal;
}

/* Returns the step of the migration that a replica has not ended, or NULL. */
static const char *open_migration(const struct sim_host *host, uint32_t group)
{
    const struct shard_machine *machine = shard_node_machine(host->node, group);
    struct shard_machine_info info;
    if (machine == NULL || !shard_node_machine_info(host->node, group, &info))
        return NULL;
    if (shard_node_awaits_upgrade(host->node))
        return "its wait for the raised map";
    if (!shard_first_count_is_settled(machine))
        return "the first count of its sums";
    if (!shard_counts_are_filled(machine))
        return "the counts of its databases";
    if (!shard_bytes_are_known(machine))
        return "the count of its bytes";
    return check_rows_is_swept(host, group) ? NULL : "the sweep of its index of expiries";
}

void check_migrations_end(struct sim *sim)
{
    uint64_t deadline_us = sim->now_us + MIGRATIONS_US_MAX;
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        for (uint32_t i = 0; i < sim->groups[g].replica_count; i++) {
            const struct sim_host *host = &sim->hosts[sim->groups[g].replicas[i].node - 1];
            const char *open;
            while (host_leader(sim, g) != NULL && check_rows_must_agree(sim, host, g) &&
                   (open = open_migration(host, g)) != NULL) {
                if (sim->now_us >= deadline_us)
                    sim_fail(sim, "migrations", "group %u: node %u never ends %s", g, host->id,
                             open);
                sim_run_until(sim, sim->now_us + STEP_US);
            }
        }
    }
}

/* A disk that ignores syncs may lose the mark and keep the raised map. No newer map may ever come, and an unmarked
 * node does not vote. So the node must mark its data again by itself (shard/node/core/map.c). */
void check_lost_mark_returns(struct sim *sim)
{
    struct sim_host *host = host_leader(sim, CLUSTER_PLACEMENT_GROUP);
    if (host == NULL)
        return;
    host_crash(sim, host, false /* power */);
    host->log_harmed = true;
    host->superblock.feature_level = sim->old_logs.first_level;
    enum torc_status status = store_superblock_update(&host->interface, &host->superblock);
    TORC_ASSERT(status == TORC_OK);
    host_start(sim, host);
    sim_run_until(sim, sim->now_us + MARK_US_MAX);
    if (host->node != NULL && host->superblock.feature_level < TORC_LEVEL_MAX)
        sim_fail(sim, "levels", "node %u has lost the mark of its level, and does not mark again",
                 host->id);
}
