/*
 * Checks what a node finds in its log after a crash: everything that was synced, nothing that it
 * never wrote, and any part of what was being written (S4, S5). A node that forgets a promise or an
 * accepted entry can break what was decided. shard/store/log/log_recover.c and shard/node/lifecycle/recovery.c keep
 * this rule.
 *
 * The cost grows with the length of the log.
 */
#include "tests/sim/checks.h"
#include "tests/sim/ledger.h"
#include "tests/sim/sim.h"

void check_found(struct sim *sim, const struct sim_host *host, const struct store_record *record)
{
    struct ledger *ledger = sim->ledger;
    if (ledger_replica(ledger, record->group, host->index) == NULL)
        sim_fail(sim, "recovery", "node %u finds a record of group %u, where it has no replica",
                 host->id, record->group);
    if (record->kind != STORE_RECORD_ENTRY && record->kind != STORE_RECORD_LEARNED)
        return;
    const struct ledger_replica *replica = ledger_replica(ledger, record->group, host->index);
    if (record->replica <= replica->dropped || replica->drop_synced)
        return; /* A DROP record follows. */
    uint64_t value =
        ledger_value((enum consensus_entry_kind)record->tag, record->origin, record->payload);
    const struct ledger_slot *slot = ledger_slot(ledger, record->group, record->slot);
    uint32_t proposal = ledger_find(ledger, slot, record->generation);
    if (proposal == 0 || ledger_proposal(ledger, proposal)->value != value ||
        slot->logged[host->index] == 0)
        sim_fail(sim, "recovery",
                 "group %u: node %u finds a record of slot %llu that it never wrote", record->group,
                 host->id, (unsigned long long)record->slot);
    ledger->found = base_array_reserve(sim->allocator, ledger->found, &ledger->found_capacity,
                                       ledger->found_count + 1, sizeof(*ledger->found));
    ledger->found[ledger->found_count++] =
        (struct ledger_found){.group = record->group,
                              .proposal = proposal,
                              .slot = record->slot,
                              .learned = record->kind == STORE_RECORD_LEARNED};
}

/* The newest record of each slot counts. What a recovery has read is durable from then on. */
static void note_found(struct sim *sim, const struct sim_host *host)
{
    struct ledger *ledger = sim->ledger;
    uint32_t node = host->index;
    for (size_t i = 0; i < ledger->found_count; i++) {
        const struct ledger_found *found = &ledger->found[i];
        struct ledger_slot *slot = ledger_slot(ledger, found->group, found->slot);
        slot->found = found->proposal;
        if (!found->learned)
            (void)ledger_accepted(ledger, found->group, found->slot, found->proposal, node);
    }
}

static void check_slot(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t s,
                       bool needed)
{
    struct ledger *ledger = sim->ledger;
    struct ledger_slot *slot = ledger_slot(ledger, group, s);
    uint32_t held = slot->synced[host->index], found = slot->found;
    slot->found = 0;
    if (found != 0) {
        struct base_generation generation = ledger_proposal(ledger, found)->generation;
        bool older = held != 0 && base_generation_compare(
                                      generation, ledger_proposal(ledger, held)->generation) < 0;
        if (older && needed)
            sim_fail(sim, "recovery", "S4: group %u: node %u finds an older record of slot %llu",
                     group, host->id, (unsigned long long)s);
        slot->synced[host->index] = older ? held : found;
    } else if (held != 0 && needed) {
        sim_fail(sim, "recovery", "S4: group %u: node %u has lost slot %llu, which was synced",
                 group, host->id, (unsigned long long)s);
    }
    slot->logged[host->index] = slot->synced[host->index];
}

/* The recovered entries must be those of the newest records, also in a damaged log. */
static void check_entries(struct sim *sim, const struct sim_host *host,
                          const struct shard_recovered *recovered)
{
    struct ledger *ledger = sim->ledger;
    for (size_t i = 0; i < recovered->entry_count; i++) {
        const struct consensus_entry *entry = &recovered->entries[i];
        uint32_t held = ledger_slot(ledger, recovered->group, entry->slot)->synced[host->index];
        int order = held == 0 ? 1
                              : base_generation_compare(entry->generation,
                                                        ledger_proposal(ledger, held)->generation);
        if (order != 0)
            sim_fail(sim, "recovery", "group %u: node %u takes an old record of slot %llu",
                     recovered->group, host->id, (unsigned long long)entry->slot);
    }
}

/* Everything that was synced must be there, and nothing that was never logged. */
static void check_whole(struct sim *sim, const struct sim_host *host,
                        const struct shard_recovered *recovered)
{
    uint32_t group = recovered->group;
    const struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (base_generation_compare(recovered->promised, replica->promise_synced) < 0 ||
        base_generation_compare(recovered->promised, replica->promise_logged) > 0)
        sim_fail(sim, "recovery", "S5: group %u: node %u finds another promise than it gave", group,
                 host->id);
    if (recovered->decided < replica->mark_synced || recovered->decided > replica->mark_logged)
        sim_fail(sim, "recovery", "group %u: node %u finds mark %llu, and %llu was synced", group,
                 host->id, (unsigned long long)recovered->decided,
                 (unsigned long long)replica->mark_synced);
}

/* The node may have applied and stored slots just before it died that no other replica has applied
 * yet. */
static void check_unseen_slots(struct sim *sim, const struct sim_host *host,
                               const struct shard_recovered *recovered)
{
    const struct ledger_group *in = &sim->ledger->groups[recovered->group];
    for (uint64_t s = in->effects + 1; s <= recovered->flushed; s++) {
        uint32_t held = ledger_slot(sim->ledger, recovered->group, s)->synced[host->index];
        if (held == 0)
            return;
        check_effects_applied(sim, host, recovered->group, s, held, UINT64_MAX);
    }
}

/* A damaged replica may have lost anything, but it must know that (S10). It is whole again if its
 * flushed state includes the damaged slots. */
static void check_replica(struct sim *sim, const struct sim_host *host,
                          const struct shard_recovered *recovered)
{
    uint32_t group = recovered->group;
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (replica->id != recovered->replica || !replica->birth_logged)
        sim_fail(sim, "recovery", "group %u: node %u finds replica %llu, which it did not have",
                 group, host->id, (unsigned long long)recovered->replica);
    if (replica->drop_synced)
        sim_fail(sim, "recovery", "group %u: node %u has a replica again that it had deleted",
                 group, host->id);
    replica->drop_logged = false;
    if (!recovered->damaged) {
        check_whole(sim, host, recovered);
        check_unseen_slots(sim, host, recovered);
    }
    /* A damaged replica stores decided entries again, and truncates nothing by that. Once it is whole, its log
     * rightly ends with the entries that it had acknowledged before the damage. */
    bool was_damaged = replica->damaged;
    replica->damaged = recovered->damaged;
    check_snapshot_recovered(sim, host, group);
    if (was_damaged || recovered->damaged || replica->tail_in_doubt ||
        replica->tail_logged != replica->tail_synced)
        ledger_forget_tail(replica);
    replica->birth_synced = replica->birth_logged = true;
    replica->has_begun = recovered->decided > 0 || recovered->flushed > 0 ||
                         recovered->entry_count > 0 ||
                         !base_generation_is_none(recovered->promised);
    replica->promise_synced = replica->promise_logged = recovered->promised;
    replica->mark_synced = replica->mark_logged = recovered->decided;
    replica->applied = recovered->flushed;
    uint64_t settled = recovered->damaged                      ? UINT64_MAX
                       : replica->trimmed > recovered->flushed ? replica->trimmed
                                                               : recovered->flushed;
    for (uint64_t s = replica->trimmed + 1; s <= replica->last; s++)
        check_slot(sim, host, group, s, s > settled);
    check_entries(sim, host, recovered);
}

/* A replica that the recovery did not find must never have been durable. */
static void check_missing(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (replica != NULL)
        replica->drop_synced = replica->drop_logged;
    if (replica == NULL || !replica->birth_logged || replica->drop_logged)
        return;
    if (replica->birth_synced)
        sim_fail(sim, "recovery", "S4: group %u: node %u has lost its replica", group, host->id);
    for (uint64_t s = 1; s <= replica->last; s++)
        ledger_slot(sim->ledger, group, s)->logged[host->index] = 0;
    replica->birth_logged = replica->has_begun = false;
    replica->promise_logged = (struct base_generation){0};
    replica->mark_logged = replica->last = 0;
    replica->applied = 0;
    ledger_forget_tail(replica);
}

void check_recovered(struct sim *sim, const struct sim_host *host)
{
    bool found[SIM_GROUPS_MAX] = {false};
    note_found(sim, host);
    for (size_t i = 0; i < shard_recovery_count(host->recovery); i++) {
        const struct shard_recovered *recovered = shard_recovery_at(host->recovery, i);
        if (recovered->group >= SIM_GROUPS_MAX)
            sim_fail(sim, "recovery", "node %u finds the unknown group %u", host->id,
                     recovered->group);
        found[recovered->group] = true;
        if (ledger_follows(sim, recovered->group))
            check_replica(sim, host, recovered);
    }
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        if (!found[g] && ledger_follows(sim, g))
            check_missing(sim, host, g);
    }
    for (const struct ledger_found *at = sim->ledger->found; sim->ledger->found_count > 0;
         sim->ledger->found_count--, at++)
        ledger_slot(sim->ledger, at->group, at->slot)->found = 0;
}

/* A node deletes a replica's rows once the disk has called the DROP record durable. If the log loses that record all the
 * same, the replica is back without its rows. The node cannot tell that from a state that has lost data, and must not
 * start (docs/reference/disks.md, "Which files a node can lose"). No other lost tail excuses a refusal. */
bool check_may_refuse_state(struct sim *sim, const struct sim_host *host)
{
    if (host->identity != SIM_TAIL_LOST)
        return false;
    for (size_t i = 0; i < shard_recovery_count(host->recovery); i++) {
        const struct shard_recovered *found = shard_recovery_at(host->recovery, i);
        const struct ledger_replica *newest =
            ledger_replica(sim->ledger, found->group, host->index);
        if (newest == NULL || !ledger_follows(sim, found->group))
            continue;
        bool was_dropped =
            newest->id == found->replica ? newest->drop_synced : newest->id > found->replica;
        if (was_dropped && found->flushed < found->decided)
            return true;
    }
    return false;
}
