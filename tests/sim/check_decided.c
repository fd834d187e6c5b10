/*
 * Checks that only decided values are called decided (S1, S3, S8), in messages, in the log's marks
 * and by applying them. The ledger knows which these are. Reports call this checker "chosen".
 *
 * A replica that applies an undecided value may differ from the others for ever. Consensus keeps
 * this rule.
 */
#include "shard/machine/format/keys.h"
#include "tests/sim/checks.h"
#include "tests/sim/ledger.h"
#include "tests/sim/sim.h"

void check_decided_claim(struct sim *sim, const struct sim_host *host, uint32_t group,
                         uint64_t slot, const char *what)
{
    if (slot > sim->ledger->groups[group].decided)
        sim_fail(sim, "chosen",
                 "S3: group %u: node %u %s up to slot %llu; only slots up to %llu are decided",
                 group, host->id, what, (unsigned long long)slot,
                 (unsigned long long)sim->ledger->groups[group].decided);
}

void check_decided_value(struct sim *sim, const struct sim_host *host, uint32_t group,
                         uint64_t slot, uint64_t value, const char *what)
{
    uint64_t decided = ledger_slot(sim->ledger, group, slot)->decided;
    if (decided == 0)
        sim_fail(sim, "chosen", "S3: group %u: node %u %s slot %llu, where nothing is decided",
                 group, host->id, what, (unsigned long long)slot);
    if (decided != value)
        sim_fail(sim, "chosen", "S1: group %u: node %u %s another value in slot %llu", group,
                 host->id, what, (unsigned long long)slot);
}

/* A recovery applies the slots that a mark covers, with the values of their last records. So these
 * must be the decided values. */
void check_marked(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t slot)
{
    struct ledger *ledger = sim->ledger;
    struct ledger_replica *replica = ledger_replica(ledger, group, host->index);
    check_decided_claim(sim, host, group, slot, "marks");
    for (uint64_t s = slot; s > replica->mark_logged && s > replica->installed; s--) {
        uint32_t given = ledger_slot(ledger, group, s)->logged[host->index];
        if (given == 0)
            sim_fail(sim, "chosen",
                     "S3: group %u: node %u marks slot %llu, and has never logged it", group,
                     host->id, (unsigned long long)s);
        check_decided_value(sim, host, group, s, ledger_proposal(ledger, given)->value, "marks");
    }
    if (slot > replica->mark_logged)
        replica->mark_logged = slot;
}

/* A replica applies a slot only after its own record of the slot is synced. So that record has the
 * value that was applied. */
void check_applied(struct sim *sim, const struct sim_host *host, uint32_t group,
                   const struct shard_state *state)
{
    struct ledger *ledger = sim->ledger;
    struct ledger_replica *replica = ledger_replica(ledger, group, host->index);
    uint64_t slot = state->slot;
    check_decided_claim(sim, host, group, slot, "applies");
    for (uint64_t s = replica->applied + 1; s <= slot; s++) {
        uint32_t held = ledger_slot(ledger, group, s)->synced[host->index];
        if (held == 0)
            sim_fail(sim, "chosen",
                     "S8: group %u: node %u applies slot %llu, which its log does not have", group,
                     host->id, (unsigned long long)s);
        check_decided_value(sim, host, group, s, ledger_proposal(ledger, held)->value, "applies");
        check_effects_applied(sim, host, group, s, held, state->clock);
    }
    replica->applied = slot;
}
