/*
 * Checks that replicas which have applied the same slots have the same state (S7), and that the
 * applied slot never goes back in one life. Otherwise an answer depends on who leads.
 * shard/machine/apply.c keeps this rule: it uses nothing but the entries.
 *
 * The state machine's own running hash is compared, as it is stored in the state.
 */
#include "shard/machine/format/keys.h"
#include "tests/sim/checks.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/ledger.h"
#include "tests/sim/sim.h"

enum { CHECK_UNMOVED_TURNS = 50, CHECK_INDEXES_SLOTS = 8 };

static bool read_state(struct sim_host *host, uint32_t group, struct shard_state *ret_state)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    shard_key_state_write(key, group);
    struct store_value value;
    if (store_kv_get(host->gather, NULL, base_bytes_of(key, sizeof(key)), &value) != TORC_OK)
        return false;
    bool whole = shard_state_read(value.bytes, ret_state) == TORC_OK;
    store_value_release(&value);
    return whole;
}

static void compare(struct sim *sim, const struct sim_host *host, uint32_t group,
                    const struct shard_state *state)
{
    uint64_t base = sim_base_of(state->slot), at = state->slot - base;
    size_t before = base > sim->states_base[group] ? 0 : sim->states_capacity[group];
    /* Below the base, a replica that is being forced applies entries that may never have been decided. */
    if (base < sim->states_base[group] || (base == 0 && !ledger_follows(sim, group)))
        return;
    sim->states_base[group] = base;
    sim->states[group] =
        base_array_reserve(sim->allocator, sim->states[group], &sim->states_capacity[group], at + 1,
                           sizeof(*sim->states[group]));
    for (size_t i = before; i < sim->states_capacity[group]; i++)
        sim->states[group][i] = (struct sim_state){0};
    struct sim_state *slot = &sim->states[group][at];
    sim->coverage->states_compared += slot->known;
    if (slot->known && slot->hash != state->hash)
        sim_fail(sim, "agreement", "group %u, slot %llu: node %u has another state", group,
                 (unsigned long long)state->slot, host->id);
    slot->hash = state->hash;
    slot->known = true;
}

void check_state(struct sim *sim, struct sim_host *host)
{
    if (host->identity == SIM_LEFT_OUT)
        return;
    check_sums_trusted(sim, host);
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        struct consensus_info info;
        struct shard_state state;
        if (!shard_node_replica_info(host->node, g, &info) || info.installing)
            continue;
        if (info.contradicted_by != 0)
            sim_fail(sim, "agreement",
                     "group %u: node %u finds its entries contradicted by node %u", g, host->id,
                     info.contradicted_by);
        sim->coverage->stalls += host->state_busy && host->applied[g] < info.decided;
        /* Usually nothing was written then, so look only now and then. */
        if (info.applied == host->applied[g] && host->turns % CHECK_UNMOVED_TURNS != 0)
            continue;
        if (!read_state(host, g, &state))
            continue;
        if (state.slot == host->applied[g])
            continue;
        bool is_forced = !ledger_follows(sim, g) && recover_is_under_way(sim);
        if (state.slot < host->applied[g] || (state.slot > info.decided && !is_forced))
            sim_fail(sim, "agreement", "group %u on node %u: applied %llu after %llu, decided %llu",
                     g, host->id, (unsigned long long)state.slot,
                     (unsigned long long)host->applied[g], (unsigned long long)info.decided);
        if (host->identity == SIM_GENUINE && ledger_follows(sim, g))
            check_applied(sim, host, g, &state);
        bool alone = state.slot == host->applied[g] + 1;
        host->applied[g] = state.slot;
        uint64_t clock_before = sim->clocks[g];
        check_clock(sim, g, state.clock);
        if (state.clock > sim->clocks[g])
            sim->clocks[g] = state.clock;
        sim_trace(sim, "applied", host->index, g, state.slot, state.hash);
        sim_note(sim, state.hash);
        compare(sim, host, g, &state);
        check_members(sim, host, g, &info);
        check_owner(sim, host, g);
        check_stages_applied(sim, host, g);
        rounds_check_applied(sim, host, g);
        if (state.slot % CHECK_INDEXES_SLOTS == 0)
            indexes_check(sim, host, g);
        if (sim->options.narrowing.collections && g > 0 && info.serving)
            fields_note_locks(sim, shard_node_machine(host->node, g));
        check_moves_applied(sim, host, g, state.slot, alone, clock_before);
    }
}
