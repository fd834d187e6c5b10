/*
 * Linearizable reads.
 *
 * A quorum read waits until a majority has answered a round that was sent after the read came, and
 * until this replica has applied everything that was chosen when the read came. All waiting reads
 * share the next round. Only one such round runs at a time: later reads wait until it is confirmed,
 * and then share the next one. If the round is lost, the next heartbeat takes its place.
 */
#include "paxos/paxos_int.h"

bool paxos_lease_holds(const struct consensus *machine, uint64_t now_ms)
{
    const struct paxos *paxos = (const struct paxos *)machine;
    return paxos_serving(paxos) && !paxos->lease_dropped && now_ms < paxos->lease_until_ms;
}

void paxos_lease_renew(struct paxos *paxos, uint64_t sent_ms)
{
    if (PAXOS_MUTANT(LEASE_FROM_ANSWER))
        sent_ms = paxos->now_ms;
    uint64_t drift = paxos->config.clock_drift_per_mille;
    uint64_t until_ms = sent_ms + paxos->config.lease_ms * (1000 - drift) / 1000;
    if (until_ms > paxos->lease_until_ms)
        paxos->lease_until_ms = until_ms;
}

void paxos_clock_stopped(struct paxos *paxos)
{
    paxos->fresh_at_ms = 0;
    paxos->fresh.round = 0;
    paxos->clock_stopped_ms = paxos->now_ms;
    if (PAXOS_MUTANT(LEASE_KEPT_OVER_STOP))
        return;
    paxos->lease_until_ms = 0;
    paxos->lease_round_void = paxos->round;
}

enum torc_status paxos_read(struct paxos *paxos, uint64_t id, enum consensus_read_mode mode)
{
    if (paxos->role != CONSENSUS_LEADER)
        return TORC_NOT_LEADER;
    if (paxos->read_count >= paxos->config.reads_max)
        return TORC_FULL;
    paxos_rest_end(paxos);
    struct paxos_read read = {.id = id, .slot = paxos->chosen};
    /* Writes that earlier leaders acknowledged lie below the barrier. This leader may not know yet
     * that they are chosen, so the read waits for the barrier. */
    if (read.slot < paxos->barrier_slot && !PAXOS_MUTANT(READ_BEFORE_BARRIER))
        read.slot = paxos->barrier_slot;
    read.by_lease = mode == CONSENSUS_READ_LEASE && paxos_lease_holds(&paxos->base, paxos->now_ms);
    if (PAXOS_MUTANT(READ_ROUND_REUSED))
        read.round = paxos->confirmed;
    paxos->reads = base_array_reserve(paxos->allocator, paxos->reads, &paxos->read_capacity,
                                      paxos->read_count + 1, sizeof(*paxos->reads));
    paxos->reads[paxos->read_count++] = read;
    return TORC_OK;
}

static bool confirmed(const struct paxos *paxos, const struct paxos_read *read)
{
    if (PAXOS_MUTANT(READ_WITHOUT_ROUND))
        return true;
    return read->by_lease || (read->round != 0 && read->round <= paxos->confirmed);
}

static bool is_applied(const struct paxos *paxos, const struct paxos_read *read)
{
    return paxos->applied >= read->slot || PAXOS_MUTANT(READ_BEFORE_APPLIED);
}

void paxos_reads_join_round(struct paxos *paxos)
{
    for (uint32_t i = paxos->read_count; i-- > 0;) {
        struct paxos_read *read = &paxos->reads[i];
        if (read->round != 0)
            break; /* Reads are in order of arrival, so all earlier ones have a round too. */
        if (!read->by_lease)
            read->round = paxos->round;
    }
}

void paxos_reads_start_round(struct paxos *paxos)
{
    /* Find the newest read that needs a round. If it has one, all earlier reads have one as
     * well. */
    uint32_t i = paxos->read_count;
    while (i > 0 && paxos->reads[i - 1].by_lease)
        i--;
    if (i > 0 && paxos->reads[i - 1].round == 0 && paxos->confirmed == paxos->round)
        paxos_round_for_reads(paxos);
}

void paxos_reads_answer(struct paxos *paxos)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < paxos->read_count; i++) {
        const struct paxos_read *read = &paxos->reads[i];
        if (is_applied(paxos, read) && confirmed(paxos, read)) {
            struct consensus_read answer = {
                .id = read->id, .status = TORC_OK, .by_lease = read->by_lease};
            paxos_read_out(paxos, &answer);
        } else {
            paxos->reads[kept++] = *read;
        }
    }
    paxos->read_count = kept;
}

void paxos_reads_fail(struct paxos *paxos)
{
    for (uint32_t i = 0; i < paxos->read_count; i++) {
        struct consensus_read answer = {.id = paxos->reads[i].id, .status = TORC_NOT_LEADER};
        paxos_read_out(paxos, &answer);
    }
    paxos->read_count = 0;
}
