/*
 * A replica whose state a snapshot overwrites. Its log is whole, so it goes on promising and
 * accepting. But it can no longer show the entries that were only in its state.
 */
#include "paxos/paxos_int.h"

uint64_t paxos_durable(const struct paxos *paxos)
{
    return paxos->installing && !PAXOS_MUTANT(INSTALLING_IS_DURABLE) ? 0 : paxos->durable;
}

enum torc_status paxos_install(struct paxos *paxos)
{
    if (paxos->role == CONSENSUS_LEADER || paxos->handed_out > paxos->applied)
        return TORC_BUSY;
    if (paxos->role == CONSENSUS_CANDIDATE)
        paxos_step_down(paxos);
    paxos->installing = true;
    paxos->learn_at_ms = 0;
    /* Candidates that lack a slot below the window are refused. */
    paxos_window_drop(&paxos->window, paxos->applied);
    paxos->cached_bytes = 0;
    return TORC_OK;
}

void paxos_installed(struct paxos *paxos, const struct consensus_event *event)
{
    struct paxos_window *window = &paxos->window;
    uint64_t slot = event->u.installed.slot;
    TORC_ASSERT(paxos->installing);
    TORC_ASSERT(slot > paxos->applied);
    /* Entries above the snapshot stay: this replica's accept may be what chose them. */
    if (slot < window->last && !(PAXOS_MUTANT(INSTALL_FORGETS_ABOVE) && paxos->chosen <= slot)) {
        paxos_window_drop(window, slot);
    } else {
        paxos_window_fini(window);
        paxos_window_init(window, paxos->allocator, slot + 1);
    }
    if (!PAXOS_MUTANT(INSTALL_KEEPS_MEMBERS) || paxos->applied_members.count == 0)
        paxos->applied_members = *event->u.installed.members;
    if (paxos->change_slot <= slot)
        paxos->chosen_members = paxos->applied_members;
    if (paxos->chosen < slot)
        paxos->chosen = slot;
    paxos->applied = paxos->handed_out = paxos->compacted = slot;
    paxos->barrier = event->u.installed.barrier;
    paxos->installing = paxos->behind_compaction = false;
    paxos->unchosen_bytes = paxos_window_bytes_above(window, paxos->chosen);
    paxos_durable_raise(paxos, slot);
    paxos_members_update(paxos);
    paxos_learn(paxos);
}
