/*
 * Linearizable reads.
 *
 * A quorum read waits until a majority has answered a round that was sent after the read came, and
 * until this replica has applied everything that was visible when the read came. All waiting reads
 * share the next round. Only one such round runs at a time: later reads wait until it is confirmed,
 * and then share the next one. If the round is lost, the next heartbeat takes its place.
 *
 * A read by lease or with a claim waits only for the applied slot.
 */
#include "paxos/shared/replica_int.h"

bool replica_lease_holds(const struct consensus *machine, uint64_t now_ms)
{
    const struct replica *replica = (const struct replica *)machine;
    return replica_serving(replica) && !replica->lease_dropped && now_ms < replica->lease_until_ms;
}

void replica_lease_renew(struct replica *replica, uint64_t sent_ms)
{
    uint64_t drift = replica->config.clock_drift_per_mille;
    uint64_t until_ms = sent_ms + replica->config.lease_ms * (1000 - drift) / 1000;
    if (until_ms > replica->lease_until_ms)
        replica->lease_until_ms = until_ms;
}

void replica_clock_stopped(struct replica *replica)
{
    replica->fresh_at_ms = 0;
    replica->fresh.round = 0;
    replica->clock_stopped_ms = replica->now_ms;
    if (!PAXOS_MUTANT(LEASE_KEPT_OVER_STOP)) {
        replica->lease_until_ms = 0;
        replica->lease_round_void = replica->round;
    }
}

/* The followers can decide an entry long before a busy disk has the leader's own record. The leader cannot apply
 * that entry yet, so it does not announce the decision either. Then no replica shows the entry, and reads need not
 * wait for the disk. But a new leadership, a change of members and a handover need followers that know all. */
uint64_t replica_visible_slot(const struct replica *replica)
{
    uint64_t slot = replica->handed_out;
    if (slot == replica->decided || slot < replica->barrier_slot || slot < replica->change_slot ||
        replica->change_pending || replica->transfer_to != 0)
        return replica->decided;
    if (slot < replica->announced)
        slot = replica->announced;
    TORC_ASSERT(slot <= replica->decided);
    while (slot < replica->decided &&
           replica_window_get(&replica->window, slot + 1)->seq <= replica->seq_persisted)
        slot++;
    return slot;
}

enum torc_status replica_read(struct replica *replica, uint64_t id, enum consensus_read_mode mode)
{
    if (!replica_leads(replica))
        return TORC_NOT_LEADER;
    if (replica->read_count >= replica->config.reads_max)
        return TORC_FULL;
    replica_rest_end(replica);
    struct replica_read read = {.id = id, .slot = replica_visible_slot(replica)};
    /* Writes that earlier leaders acknowledged lie below the barrier. This leader may not know yet
     * that they are decided, so the read waits for the barrier. */
    if (read.slot < replica->barrier_slot && !PAXOS_MUTANT(READ_BEFORE_BARRIER))
        read.slot = replica->barrier_slot;
    read.by_lease =
        mode == CONSENSUS_READ_LEASE && replica_lease_holds(&replica->base, replica->now_ms);
    read.needs_round = !read.by_lease && mode != CONSENSUS_READ_CLAIM;
    replica->reads = base_array_reserve(replica->allocator, replica->reads, &replica->read_capacity,
                                        replica->read_count + 1, sizeof(*replica->reads));
    replica->reads[replica->read_count++] = read;
    return TORC_OK;
}

static bool confirmed(const struct replica *replica, const struct replica_read *read)
{
    return !read->needs_round || (read->round != 0 && read->round <= replica->confirmed) ||
           PAXOS_MUTANT(READ_WITHOUT_ROUND);
}

static bool is_applied(const struct replica *replica, const struct replica_read *read)
{
    return replica->applied >= read->slot || PAXOS_MUTANT(READ_BEFORE_APPLIED);
}

void replica_reads_join_round(struct replica *replica)
{
    for (uint32_t i = replica->read_count; i-- > 0;) {
        struct replica_read *read = &replica->reads[i];
        if (read->round != 0)
            break; /* Reads are in order of arrival, so all earlier ones have a round too. */
        if (read->needs_round)
            read->round = replica->round;
    }
}

void replica_reads_start_round(struct replica *replica)
{
    /* Find the newest read that needs a round. If it has one, all earlier reads have one as
     * well. */
    uint32_t i = replica->read_count;
    while (i > 0 && !replica->reads[i - 1].needs_round)
        i--;
    if (i > 0 && replica->reads[i - 1].round == 0 && replica->confirmed == replica->round)
        replica_round_for_reads(replica);
}

void replica_reads_answer(struct replica *replica)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < replica->read_count; i++) {
        const struct replica_read *read = &replica->reads[i];
        if (is_applied(replica, read) && confirmed(replica, read)) {
            struct consensus_read answer = {
                .id = read->id, .status = TORC_OK, .by_lease = read->by_lease};
            replica_read_out(replica, &answer);
        } else {
            replica->reads[kept++] = *read;
        }
    }
    replica->read_count = kept;
}

void replica_reads_fail(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->read_count; i++) {
        struct consensus_read answer = {.id = replica->reads[i].id, .status = TORC_NOT_LEADER};
        replica_read_out(replica, &answer);
    }
    replica->read_count = 0;
}

/* ---- Leases that this replica has granted ---- */

bool replica_lease_forbids(const struct replica *replica, uint64_t candidate,
                           struct base_generation handover)
{
    if (replica->now_ms >= replica->grant_until_ms || PAXOS_MUTANT(LEASE_GRANT_FORGOTTEN))
        return false;
    if (replica->grant_to == 0)
        return true; /* Granted before a restart, so the holder is not known. */
    /* The lease holder itself may get a vote: it no longer leads when it asks for one. So may
     * the candidate to which the holder handed over: the holder takes no lease again under that
     * generation. */
    return replica->grant_to != candidate &&
           !base_generation_equal(replica->grant_generation, handover);
}

void replica_count_lease_wait(struct replica *replica)
{
    replica->counters.lease_waits++;
    replica->counters.restart_waits += replica->grant_to == 0;
}
