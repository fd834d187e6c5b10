#include "paxos/multipaxos/paxos.h"

#include "paxos/multipaxos/paxos_int.h"

static void start(struct replica *replica)
{
    replica_window_init(&paxos_of(replica)->reported, replica->allocator, 1);
    paxos_of(replica)->resend_at_ms = paxos_of(replica)->learn_at_ms = BASE_NEVER;
}

static void stop(struct replica *replica)
{
    replica_window_fini(&paxos_of(replica)->reported);
}

/* The accepts of the replica that had this index before must not count for the new one. */
static void peer_added(struct replica *replica, uint32_t member)
{
    paxos_of(replica)->promise_next[member] = replica->decided + 1;
    for (uint64_t s = replica->decided + 1; s <= replica->window.last; s++) {
        struct replica_slot *slot = replica_window_get(&replica->window, s);
        if (slot != NULL)
            slot->acks &= ~replica_mask_of(member);
    }
}

/* The next own ballot must be above all that this replica has seen. */
static void received(struct replica *replica, const struct consensus_message *message)
{
    if (message->generation.round > replica->round_max)
        replica->round_max = message->generation.round;
    if (message->other.round > replica->round_max)
        replica->round_max = message->other.round;
}

static void tick(struct replica *replica)
{
    uint64_t resend_at_ms = paxos_of(replica)->resend_at_ms;
    if (replica->role == CONSENSUS_LEADER && replica->now_ms >= resend_at_ms)
        paxos_resend(replica);
    paxos_learn(replica);
}

static uint64_t wake_at(const struct replica *replica)
{
    const struct paxos *paxos = paxos_of_const(replica);
    uint64_t at = paxos->learn_at_ms;
    bool resends = replica->role == CONSENSUS_LEADER && paxos->sent > replica->decided;
    return resends && paxos->resend_at_ms < at ? paxos->resend_at_ms : at;
}

/* A leader's log has no holes, and it proposed every unchosen entry at its own ballot. */
static void check(const struct replica *replica)
{
    TORC_ASSERT(base_generation_equal(replica->followed, replica->highest));
    if (replica->role != CONSENSUS_LEADER)
        return;
    TORC_ASSERT(paxos_of_const(replica)->sent <= replica->window.last);
    for (uint64_t s = replica->decided + 1; s <= replica->window.last; s++) {
        const struct replica_slot *slot = replica_window_get(&replica->window, s);
        TORC_ASSERT(slot != NULL);
        TORC_ASSERT(base_generation_equal(slot->entry.generation, replica->generation));
    }
}

static void describe_log(const struct replica *replica, struct consensus_message *canvass)
{
    canvass->last = replica->decided + 1;
}

/* A promise could not report the slots that have left the window. */
static bool is_behind(const struct replica *replica, const struct consensus_message *canvass)
{
    return canvass->first < replica->window.first;
}

static void stepped_down(struct replica *replica)
{
    struct replica_window *reported = &paxos_of(replica)->reported;
    replica_window_drop(reported, reported->last);
}

static void learn_cancel(struct replica *replica)
{
    paxos_of(replica)->learn_at_ms = BASE_NEVER;
}

static const struct replica_protocol protocol = {
    .type = &paxos_type,
    .size = sizeof(struct paxos),
    .kinds =
        {
            [PAXOS_PREPARE] = {"PREPARE", paxos_on_prepare, .from_owner = true},
            [PAXOS_PROMISE] = {"PROMISE", paxos_on_promise},
            [PAXOS_ACCEPT] = {"ACCEPT", paxos_on_accept, .from_owner = true},
            [PAXOS_ACCEPTED] = {"ACCEPTED", paxos_on_accepted},
            [PAXOS_LEARN] = {"LEARN", paxos_on_learn},
            [PAXOS_LEARNED] = {"LEARNED", paxos_on_learned, .from_owner = true},
        },
    .start = start,
    .stop = stop,
    .peer_added = peer_added,
    .received = received,
    .tick = tick,
    .wake_at = wake_at,
    .flush = paxos_leader_flush,
    .check = check,
    .compare = base_generation_compare,
    .describe_log = describe_log,
    .is_behind = is_behind,
    .election_begins = paxos_phase_1_begin,
    .request_vote = paxos_prepare_send,
    .candidate_slot = paxos_best_slot,
    .has_won = paxos_has_won,
    .become_leader = paxos_become_leader,
    .stepped_down = stepped_down,
    .count_own = paxos_count_own_accepts,
    .loaded = paxos_loaded,
    .catch_up = paxos_learn,
    .catch_up_cancel = learn_cancel,
    .send_reply = paxos_send_reply,
    .merge_replies = paxos_merge_replies,
};

REPLICA_TYPE_DEFINE(paxos, protocol, "PROMISE", "LEARNED");
