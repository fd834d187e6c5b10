/* Checks that a node which was wiped, or runs on an old copy of its disk, takes no part in
 * consensus (S10): it has forgotten promises. Its peers tell it what they remember of it
 * (docs/adr/0003-greeting.md). shard/node/core/greeting.c keeps this rule. */
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

static const char *flaw_of(const struct sim_host *host)
{
    switch (host->identity) {
    case SIM_GENUINE:
        return "is sound";
    case SIM_WIPED:
        return "was wiped";
    case SIM_OLD_COPY:
        return "runs on an old copy of its disk";
    case SIM_TAIL_LOST:
        return "lost what its disk had called durable";
    case SIM_LEFT_OUT:
        return "was left out by a recovery";
    }
    return "?";
}

void check_vote(struct sim *sim, const struct sim_host *host, const struct wire_envelope *envelope)
{
    if (envelope->type != WIRE_TYPE_CONSENSUS)
        return;
    if (host->identity != SIM_GENUINE)
        sim_fail(sim, "amnesiac", "node %u, which %s, sends messages of consensus", host->id,
                 flaw_of(host));
}

/* Called when a node has ended by itself. It may do so only if it lacks data that was durable. */
void check_refused(struct sim *sim, const struct sim_host *host)
{
    if (host->identity == SIM_GENUINE)
        sim_fail(sim, "amnesiac", "node %u refuses to run: %s", host->id, host->fatal);
    sim->coverage->old_copies_refused += host->identity == SIM_OLD_COPY;
}

/* Called when a node asks for a higher incarnation. Only a second disk, or one that forgets, can have used its own. */
void check_incarnation_taken(struct sim *sim, const struct sim_host *host)
{
    if (host->identity == SIM_GENUINE && !host->has_run_on_copy)
        sim_fail(sim, "amnesiac", "node %u takes its incarnation for that of a copy", host->id);
    sim->coverage->incarnations_taken += host->identity == SIM_GENUINE;
}
