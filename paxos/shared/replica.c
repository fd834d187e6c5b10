/* Creates a replica from the recovered state, and handles each kind of event. */
#include <string.h>

#include "paxos/shared/replica_int.h"

uint64_t replica_random_deadline(struct replica *replica, uint64_t wait_ms)
{
    return replica->now_ms + base_prng_range(&replica->prng, wait_ms, 2 * wait_ms);
}

static void configure(struct replica *replica, const struct consensus_config *config)
{
    replica->config = *config;
    replica->config.members = NULL;
    replica->applied_members.order = config->members_order;
    if (!PAXOS_MUTANT(JOINT_FORGOTTEN_AT_BOOT))
        replica->applied_members.swap = config->members_swap;
    replica->applied_members.count = config->member_count;
    for (uint32_t i = 0; i < config->member_count; i++) {
        replica->applied_members.list[i] = config->members[i];
        replica_peer_add(replica, config->members[i].replica, config->members[i].node);
    }
    replica->decided_members = replica->applied_members;
    replica->self = replica_peer_add(replica, config->replica, config->node);
    replica->prng = base_prng_seeded(config->seed);
}

static struct base_generation higher(struct base_generation a, struct base_generation b)
{
    return base_generation_compare(a, b) >= 0 ? a : b;
}

/* Everything that recovery found is durable. Its slots keep seq 0, since the first new batch is
 * 1. */
static void recover(struct replica *replica, const struct consensus_boot *boot)
{
    replica->highest = boot->generation;
    replica->applied = replica->handed_out = replica->decided = boot->applied;
    replica->barrier = boot->barrier;
    replica->compacted = boot->compacted;
    TORC_ASSERT(boot->compacted <= boot->applied);
    replica_barriers_recover(replica, boot);
    replica_window_init(&replica->window, replica->allocator, boot->applied + 1);
    replica->window.origin_before = boot->barrier;
    uint64_t mark = boot->decided;
    for (uint32_t i = 0; i < boot->entry_count; i++) {
        const struct consensus_entry *entry = &boot->entries[i];
        TORC_ASSERT(entry->slot > replica->window.last);
        replica_window_put(&replica->window, entry);
        replica->highest = higher(replica->highest, entry->generation);
        /* A change proves all earlier slots decided, even if a crash cut off its mark. */
        if (entry->kind == CONSENSUS_MEMBERS && entry->slot - 1 > mark && !boot->amnesiac)
            mark = entry->slot - 1;
    }
    replica->undecided_bytes = replica_window_bytes_above(&replica->window, replica->decided);
    replica_members_update(replica);
    /* A mark covers only slots whose records precede it in the log. If one of them is missing, the
     * log lost it, and the mark counts only up to that slot. */
    while (replica->decided < mark &&
           replica_window_get(&replica->window, replica->decided + 1) != NULL)
        replica_decided_advance(replica);
    replica->durable = replica->marked = replica->decided;
    replica->followed = replica->highest;
    replica->round_max = replica->highest.round;
    if (replica->round_max < boot->round_min && !PAXOS_MUTANT(SUCCESSOR_REUSES_ROUNDS))
        replica->round_max = boot->round_min;
    if (!PAXOS_MUTANT(LEASE_FORGOTTEN_AT_BOOT))
        replica->grant_until_ms = replica->now_ms + boot->lease_wait_ms + (boot->lease_wait_ms > 0);
}

struct consensus *replica_create(const struct replica_protocol *protocol,
                                 const struct base_allocator *allocator,
                                 const struct consensus_config *config,
                                 const struct consensus_boot *boot, uint64_t now_ms)
{
    struct replica *replica = base_alloc_zero(allocator, protocol->size);
    replica->base.type = protocol->type;
    replica->protocol = protocol;
    replica->allocator = allocator;
    replica->now_ms = now_ms;
    configure(replica, config);
    recover(replica, boot);
    replica->amnesiac = boot->amnesiac && !PAXOS_MUTANT(AMNESIAC_VOTES);
    replica->installing = boot->installing;
    replica->role = CONSENSUS_FOLLOWER;
    replica->election_at_ms = replica_random_deadline(replica, config->election_timeout_ms);
    replica->silence_max_ms = replica->election_at_ms - now_ms;
    replica->widen_at_ms = BASE_NEVER;
    protocol->start(replica);
    if (boot->stands_at_once)
        replica->election_at_ms = now_ms;
    return &replica->base;
}

void replica_destroy(struct consensus *machine)
{
    struct replica *replica = (struct replica *)machine;
    replica_output_free(replica);
    replica_change_drop(replica);
    replica_window_fini(&replica->window);
    if (replica->protocol->stop != NULL)
        replica->protocol->stop(replica);
    base_array_free(replica->allocator, replica->pending, &replica->pending_capacity,
                    sizeof(*replica->pending));
    base_array_free(replica->allocator, replica->marks, &replica->mark_capacity,
                    sizeof(*replica->marks));
    base_array_free(replica->allocator, replica->reads, &replica->read_capacity,
                    sizeof(*replica->reads));
    base_free(replica->allocator, replica, replica->protocol->size);
}

static void persisted(struct replica *replica, uint64_t seq)
{
    TORC_ASSERT(seq <= replica->seq_last);
    if (seq <= replica->seq_persisted)
        return;
    uint64_t seq_before = replica->seq_persisted;
    replica->seq_persisted = seq;
    replica->synced_ms = replica->now_ms;
    replica->sync_ms = replica->now_ms - replica->marks[0].sealed_ms;
    uint32_t done = 0;
    for (; done < replica->mark_count && replica->marks[done].seq <= seq; done++)
        replica->marked = replica->marks[done].decided;
    replica_durable_raise(replica, replica->marked);
    replica->mark_count -= done;
    if (replica->mark_count > 0)
        memmove(replica->marks, replica->marks + done,
                replica->mark_count * sizeof(*replica->marks));
    replica_pending_release(replica);
    replica_election_persisted(replica, seq_before);
    replica_leader_persisted(replica);
}

static void tick(struct replica *replica)
{
    if (replica->role == CONSENSUS_LEADER)
        replica_leader_tick(replica);
    else
        replica_election_tick(replica);
    if (!replica->is_muted)
        replica->protocol->tick(replica);
}

enum torc_status replica_step(struct consensus *machine, const struct consensus_event *event)
{
    struct replica *replica = (struct replica *)machine;
    TORC_ASSERT(event->now_ms >= replica->now_ms);
    replica->now_ms = event->now_ms;
    if (replica->output.borrowed)
        replica_output_clear(replica);
    switch (event->type) {
    case CONSENSUS_TICK:
        tick(replica);
        return TORC_OK;
    case CONSENSUS_RECEIVE:
        return replica_receive(replica, event->u.receive);
    case CONSENSUS_PROPOSE:
        return replica_propose(replica, event->u.propose);
    case CONSENSUS_READ:
        return replica_read(replica, event->u.read.id, event->u.read.mode);
    case CONSENSUS_PERSISTED:
        persisted(replica, event->u.persisted_seq);
        return TORC_OK;
    case CONSENSUS_APPLIED:
        replica_applied(replica, event->u.applied_slot);
        return TORC_OK;
    case CONSENSUS_LOADED:
        replica_loaded(replica, event->u.loaded.entries, event->u.loaded.entry_count);
        return TORC_OK;
    case CONSENSUS_TRIMMED:
        replica_trimmed(replica, event->u.trimmed_slot);
        return TORC_OK;
    case CONSENSUS_TRANSFER:
        return replica_transfer(replica, event->u.transfer_to);
    case CONSENSUS_CLOCK_STOOD:
        replica_clock_stopped(replica);
        return TORC_OK;
    case CONSENSUS_CHANGE:
        return replica_change(replica, event->u.propose);
    case CONSENSUS_INSTALL:
        return replica_install(replica);
    case CONSENSUS_INSTALLED:
        replica_installed(replica, event);
        return TORC_OK;
    case CONSENSUS_REST:
        replica->may_rest = event->u.may_rest;
        return TORC_OK;
    case CONSENSUS_WAKE:
        replica_rest_wake(replica, event->u.heard_ms);
        return TORC_OK;
    case CONSENSUS_STRETCH:
        replica_stretch(replica, event->u.stretch_ms);
        return TORC_OK;
    case CONSENSUS_DELAYED:
        replica_delayed(replica, event->u.delayed.node, event->u.delayed.ms);
        return TORC_OK;
    }
    TORC_ASSERT(!"an event of no known type");
    return TORC_OK;
}

void replica_info(const struct consensus *machine, struct consensus_info *ret_info)
{
    const struct replica *replica = (const struct replica *)machine;
    *ret_info = (struct consensus_info){
        .role = replica->role,
        .serving = replica_serving(replica),
        .transferring = replica->transfer_to != 0,
        .amnesiac = replica->amnesiac,
        .behind_compaction = replica->behind_compaction,
        .installing = replica->installing,
        .changing = replica->kept_change != NULL || replica->change_pending ||
                    replica->change_slot > replica->applied,
        .round_max = replica->round_max,
        .resting = replica->resting,
        .generation = replica->followed,
        .leader = replica->leader,
        .leader_node = replica->leader == 0 ? 0 : replica->followed.node,
        .decided = replica->decided,
        .applied = replica->applied,
        .barrier = replica->barrier,
        .last = replica->window.last,
        .durable = replica_durable(replica),
        .floor = replica->floor,
        .majority_floor = replica->majority_floor,
        .compacted = replica->compacted,
        .fresh_at_ms = replica->fresh_at_ms,
    };
    if (replica_leads(replica)) {
        ret_info->inflight = (uint32_t)(replica->window.last - replica->decided);
    } else if (replica->role == CONSENSUS_LEADER) {
        /* It only completes its own removal, and the driver cannot use it as a leader. */
        ret_info->role = CONSENSUS_CANDIDATE;
        ret_info->leader = ret_info->leader_node = 0;
    }
    if (replica->contradicting != 0)
        ret_info->contradicted_by = replica_contradicted_by(replica);
}

uint32_t replica_progress(const struct consensus *machine, struct consensus_progress *ret_progress)
{
    const struct replica *replica = (const struct replica *)machine;
    for (uint32_t i = 0; i < replica->members.count; i++) {
        uint32_t at = replica_member_of(replica, replica->members.list[i].replica);
        const struct replica_peer *peer = &replica->peers[at];
        bool self = at == replica->self;
        uint64_t durable = self ? replica->durable : peer->durable;
        ret_progress[i] = (struct consensus_progress){
            .replica = peer->replica,
            .durable = durable,
            /* A change that came with the state has no known slot, but it lies before the barrier. */
            .has_members = durable >= replica->change_slot && durable >= replica->barrier_slot,
            .heard_ms = self ? replica->now_ms : peer->heard_ms,
            .decided = self ? replica->decided : peer->decided,
            .answers = replica_peer_answers(replica, at),
            .amnesiac = peer->amnesiac,
            .installing = peer->installing,
        };
    }
    return replica->members.count;
}

const struct consensus_members *replica_members(const struct consensus *machine, bool applied)
{
    const struct replica *replica = (const struct replica *)machine;
    return applied ? &replica->applied_members : &replica->members;
}

const struct consensus_counters *replica_counters(const struct consensus *machine)
{
    return &((const struct replica *)machine)->counters;
}

const struct consensus_entry *replica_entry_at(const struct consensus *machine, uint64_t slot)
{
    const struct replica_slot *found =
        replica_window_get(&((const struct replica *)machine)->window, slot);
    return found == NULL ? NULL : &found->entry;
}
