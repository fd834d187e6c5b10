#include "paxos/multipaxos/paxos.h"

#include <string.h>

#include "paxos/paxos_int.h"

uint64_t paxos_random_deadline(struct paxos *paxos, uint64_t wait_ms)
{
    return paxos->now_ms + base_prng_range(&paxos->prng, wait_ms, 2 * wait_ms);
}

static void configure(struct paxos *paxos, const struct consensus_config *config)
{
    paxos->config = *config;
    paxos->config.members = NULL;
    paxos->applied_members.order = config->members_order;
    paxos->applied_members.count = config->member_count;
    for (uint32_t i = 0; i < config->member_count; i++) {
        paxos->applied_members.list[i] = config->members[i];
        paxos_peer_add(paxos, config->members[i].replica, config->members[i].node);
    }
    paxos->chosen_members = paxos->applied_members;
    paxos->self = paxos_peer_add(paxos, config->replica, config->node);
    paxos->prng = base_prng_seeded(config->seed);
}

static struct base_ballot higher(struct base_ballot a, struct base_ballot b)
{
    return base_ballot_compare(a, b) >= 0 ? a : b;
}

/* Everything that recovery found is durable. Its slots keep seq 0, since the first new batch is
 * 1. */
static void recover(struct paxos *paxos, const struct consensus_boot *boot)
{
    paxos->promised = boot->ballot;
    paxos->applied = paxos->handed_out = paxos->chosen = boot->applied;
    paxos->barrier = boot->barrier;
    paxos->compacted = boot->compacted;
    TORC_ASSERT(boot->compacted <= boot->applied);
    paxos_window_init(&paxos->window, paxos->allocator, boot->applied + 1);
    uint64_t mark = boot->chosen;
    for (uint32_t i = 0; i < boot->entry_count; i++) {
        const struct consensus_entry *entry = &boot->entries[i];
        TORC_ASSERT(entry->slot > paxos->window.last);
        paxos_window_put(&paxos->window, entry);
        paxos->promised = higher(paxos->promised, entry->ballot);
        /* A change proves that the slots before it are chosen, even if a crash cut off its mark. */
        if (entry->kind == CONSENSUS_MEMBERS && entry->slot - 1 > mark && !boot->amnesiac)
            mark = entry->slot - 1;
    }
    paxos->unchosen_bytes = paxos_window_bytes_above(&paxos->window, paxos->chosen);
    paxos_members_update(paxos);
    /* A mark covers only slots whose records precede it in the log. If one of them is missing, the
     * log lost it, and the mark counts only up to that slot. */
    while (paxos->chosen < mark && paxos_window_get(&paxos->window, paxos->chosen + 1) != NULL)
        paxos_chosen_advance(paxos);
    paxos->durable = paxos->chosen;
    paxos->round_max = paxos->promised.round;
    if (paxos->round_max < boot->round_min && !PAXOS_MUTANT(SUCCESSOR_REUSES_ROUNDS))
        paxos->round_max = boot->round_min;
    paxos->grant_until_ms = paxos->now_ms + boot->lease_wait_ms + (boot->lease_wait_ms > 0);
    if (PAXOS_MUTANT(LEASE_FORGOTTEN_AT_BOOT))
        paxos->grant_until_ms = 0;
}

static struct consensus *create(const struct base_allocator *allocator,
                                const struct consensus_config *config,
                                const struct consensus_boot *boot, uint64_t now_ms)
{
    struct paxos *paxos = base_alloc_zero(allocator, sizeof(*paxos));
    paxos->base.type = &paxos_type;
    paxos->allocator = allocator;
    paxos->now_ms = now_ms;
    configure(paxos, config);
    recover(paxos, boot);
    paxos_window_init(&paxos->reported, allocator, 1);
    paxos->amnesiac = boot->amnesiac && !PAXOS_MUTANT(AMNESIAC_VOTES);
    paxos->installing = boot->installing;
    paxos->role = CONSENSUS_FOLLOWER;
    paxos->election_at_ms = paxos_random_deadline(paxos, config->election_timeout_ms);
    paxos->silence_max_ms = paxos->election_at_ms - now_ms;
    return &paxos->base;
}

static void destroy(struct consensus *machine)
{
    struct paxos *paxos = (struct paxos *)machine;
    paxos_output_free(paxos);
    paxos_change_drop(paxos);
    paxos_window_fini(&paxos->window);
    paxos_window_fini(&paxos->reported);
    base_array_free(paxos->allocator, paxos->pending, &paxos->pending_capacity,
                    sizeof(*paxos->pending));
    base_array_free(paxos->allocator, paxos->marks, &paxos->mark_capacity, sizeof(*paxos->marks));
    base_array_free(paxos->allocator, paxos->reads, &paxos->read_capacity, sizeof(*paxos->reads));
    base_free(paxos->allocator, paxos, sizeof(*paxos));
}

static void persisted(struct paxos *paxos, uint64_t seq)
{
    TORC_ASSERT(seq <= paxos->seq_last);
    if (seq <= paxos->seq_persisted)
        return;
    paxos->seq_persisted = seq;
    uint32_t done = 0;
    for (; done < paxos->mark_count && paxos->marks[done].seq <= seq; done++)
        paxos_durable_raise(paxos, paxos->marks[done].chosen);
    paxos->mark_count -= done;
    if (paxos->mark_count > 0)
        memmove(paxos->marks, paxos->marks + done, paxos->mark_count * sizeof(*paxos->marks));
    paxos_pending_release(paxos);
    paxos_election_persisted(paxos);
    paxos_leader_persisted(paxos);
}

static void tick(struct paxos *paxos)
{
    if (paxos->role == CONSENSUS_LEADER)
        paxos_leader_tick(paxos);
    else
        paxos_election_tick(paxos);
    paxos_learn(paxos);
}

static enum torc_status step(struct consensus *machine, const struct consensus_event *event)
{
    struct paxos *paxos = (struct paxos *)machine;
    TORC_ASSERT(event->now_ms >= paxos->now_ms);
    paxos->now_ms = event->now_ms;
    if (paxos->output.borrowed)
        paxos_output_clear(paxos);
    switch (event->type) {
    case CONSENSUS_TICK:
        tick(paxos);
        return TORC_OK;
    case CONSENSUS_RECEIVE:
        return paxos_receive(paxos, event->u.receive);
    case CONSENSUS_PROPOSE:
        return paxos_propose(paxos, event->u.propose);
    case CONSENSUS_READ:
        return paxos_read(paxos, event->u.read.id, event->u.read.mode);
    case CONSENSUS_PERSISTED:
        persisted(paxos, event->u.persisted_seq);
        return TORC_OK;
    case CONSENSUS_APPLIED:
        paxos_applied(paxos, event->u.applied_slot);
        return TORC_OK;
    case CONSENSUS_LOADED:
        paxos_loaded(paxos, event->u.loaded.entries, event->u.loaded.entry_count);
        return TORC_OK;
    case CONSENSUS_TRIMMED:
        paxos_trimmed(paxos, event->u.trimmed_slot);
        return TORC_OK;
    case CONSENSUS_TRANSFER:
        return paxos_transfer(paxos, event->u.transfer_to);
    case CONSENSUS_CLOCK_STOOD:
        paxos_clock_stopped(paxos);
        return TORC_OK;
    case CONSENSUS_CHANGE:
        return paxos_change(paxos, event->u.propose);
    case CONSENSUS_INSTALL:
        return paxos_install(paxos);
    case CONSENSUS_INSTALLED:
        paxos_installed(paxos, event);
        return TORC_OK;
    case CONSENSUS_REST:
        paxos->may_rest = event->u.may_rest;
        return TORC_OK;
    case CONSENSUS_WAKE:
        paxos_rest_wake(paxos, event->u.heard_ms);
        return TORC_OK;
    }
    TORC_ASSERT(!"an event of no known type");
    return TORC_OK;
}

static void info(const struct consensus *machine, struct consensus_info *ret_info)
{
    const struct paxos *paxos = (const struct paxos *)machine;
    *ret_info = (struct consensus_info){
        .role = paxos->role,
        .serving = paxos_serving(paxos),
        .transferring = paxos->transfer_to != 0,
        .amnesiac = paxos->amnesiac,
        .behind_compaction = paxos->behind_compaction,
        .installing = paxos->installing,
        .changing = paxos->kept_change != NULL || paxos->change_pending ||
                    paxos->change_slot > paxos->applied,
        .round_max = paxos->round_max,
        .resting = paxos->resting,
        .ballot = paxos->promised,
        .leader = paxos->leader,
        .leader_node = paxos->leader == 0 ? 0 : paxos->promised.node,
        .chosen = paxos->chosen,
        .applied = paxos->applied,
        .last = paxos->window.last,
        .durable = paxos_durable(paxos),
        .floor = paxos->floor,
        .majority_floor = paxos->majority_floor,
        .compacted = paxos->compacted,
        .fresh_at_ms = paxos->fresh_at_ms,
    };
    if (paxos->role == CONSENSUS_LEADER)
        ret_info->inflight = (uint32_t)(paxos->window.last - paxos->chosen);
}

static uint32_t progress(const struct consensus *machine, struct consensus_progress *ret_progress)
{
    const struct paxos *paxos = (const struct paxos *)machine;
    for (uint32_t i = 0; i < paxos->members.count; i++) {
        uint32_t at = paxos_member_of(paxos, paxos->members.list[i].replica);
        const struct paxos_peer *peer = &paxos->peers[at];
        bool self = at == paxos->self;
        ret_progress[i] = (struct consensus_progress){
            .replica = peer->replica,
            .durable = self ? paxos->durable : peer->durable,
            .heard_ms = self ? paxos->now_ms : peer->heard_ms,
            .chosen = self ? paxos->chosen : peer->chosen,
            .answers = paxos_peer_answers(paxos, at),
            .amnesiac = peer->amnesiac,
            .installing = peer->installing,
        };
    }
    return paxos->members.count;
}

static const struct consensus_members *members(const struct consensus *machine, bool applied)
{
    const struct paxos *paxos = (const struct paxos *)machine;
    return applied ? &paxos->applied_members : &paxos->members;
}

static const struct consensus_counters *counters(const struct consensus *machine)
{
    return &((const struct paxos *)machine)->counters;
}

static const struct consensus_entry *entry(const struct consensus *machine, uint64_t slot)
{
    const struct paxos_slot *found =
        paxos_window_get(&((const struct paxos *)machine)->window, slot);
    return found == NULL ? NULL : &found->entry;
}

const struct consensus_type paxos_type = {
    .name = "paxos",
    .message_name = paxos_message_name,
    .ballot_record_name = "PROMISE",
    .chosen_record_name = "LEARNED",
    .create = create,
    .destroy = destroy,
    .step = step,
    .ready = paxos_ready,
    .lease_holds = paxos_lease_holds,
    .info = info,
    .progress = progress,
    .counters = counters,
    .entry = entry,
    .members = members,
    .check = paxos_check,
};
