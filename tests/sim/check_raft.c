/*
 * Checks the rules that only Raft has. The paper (Ongaro and Ousterhout, 2014) names them:
 *
 *   election safety       a term has at most one leader, and a replica votes once in a term
 *   election restriction  no replica votes for a candidate whose log is behind its own
 *   leader append-only    a leader only adds to the end of its log
 *   log matching          logs that share an entry share all entries before it
 *   leader completeness   a leader has every entry that was decided in an earlier term
 *
 * In the ledger each entry links to the one before it in its leader's log. The ledger decides an
 * entry only when a majority has it from the leader that made it, and with it all before it. So
 * check_decided.c notices a leader that commits an entry of an earlier term by counting its copies.
 */
#include "paxos/raft/raft.h"
#include "tests/sim/checks.h"
#include "tests/sim/protocol.h"

static int compare_terms(struct base_generation a, struct base_generation b)
{
    return (a.round > b.round) - (a.round < b.round);
}

/* ---- Logs ---- */

static uint64_t value_of(const struct ledger *ledger, uint32_t proposal)
{
    return proposal == 0 ? 0 : ledger_proposal(ledger, proposal)->value;
}

/* Returns the entry in a slot of a node's log or state, or 0. */
static uint32_t held(struct ledger *ledger, uint32_t group, uint32_t node, uint64_t s)
{
    const struct ledger_slot *slot = ledger_slot(ledger, group, s);
    return s <= ledger_replica(ledger, group, node)->applied
               ? ledger_find_value(ledger, slot, slot->decided)
               : slot->logged[node];
}

/* Returns the entry in a slot of the log that ends with `last`, or 0. */
static uint32_t earlier(const struct ledger *ledger, uint32_t last, uint64_t slot)
{
    while (last != 0 && ledger_proposal(ledger, last)->slot > slot)
        last = ledger_proposal(ledger, last)->previous;
    return last != 0 && ledger_proposal(ledger, last)->slot == slot ? last : 0;
}

/* Returns true if the leader of the generation has this value in the slot. A decided value will do:
 * the search for it may be long, and it does no harm anywhere. */
static bool leader_has(struct ledger *ledger, uint32_t group, struct base_generation generation,
                       uint64_t slot, uint64_t value)
{
    return ledger_slot(ledger, group, slot)->decided == value ||
           value_of(ledger, earlier(ledger, ledger_generation(ledger, group, generation)->newest,
                                    slot)) == value;
}

/* A restart may bring back a truncated barrier directly after the decided entries. A later term has
 * decided those, so the barrier wins no election (docs/understand/consensus.md#truncating). */
static bool is_barrier_after_decided(const struct ledger *ledger, uint32_t group, uint32_t proposal)
{
    return proposal != 0 && ledger_proposal(ledger, proposal)->kind == CONSENSUS_BARRIER &&
           ledger_proposal(ledger, proposal)->slot <= ledger->groups[group].decided + 1;
}

/* The node must have the entries that came before this one in its leader's log, in `depth` slots or
 * down to its state. */
static void check_matching(struct sim *sim, const struct sim_host *host, uint32_t group,
                           uint32_t proposal, uint64_t depth)
{
    struct ledger *ledger = sim->ledger;
    uint64_t applied = ledger_replica(ledger, group, host->index)->applied;
    for (; proposal != 0 && depth > 0; depth--) {
        const struct ledger_proposal *entry = ledger_proposal(ledger, proposal);
        if (entry->slot <= applied)
            return;
        proposal = entry->previous;
        if (value_of(ledger, proposal) !=
            value_of(ledger, held(ledger, group, host->index, entry->slot - 1)))
            sim_fail(sim, "ballots",
                     "log matching: group %u, slot %llu: node %u has the entry of term %llu after "
                     "another one than its leader had",
                     group, (unsigned long long)entry->slot, host->id,
                     (unsigned long long)entry->origin.round);
    }
}

/* ---- Elections ---- */

static void check_one_vote(struct sim *sim, const struct sim_host *host, uint32_t group,
                           struct base_generation generation)
{
    const struct ledger_group *in = &sim->ledger->groups[group];
    uint64_t voter = in->replicas[host->index].id;
    struct ledger_generation *voted = ledger_generation(sim->ledger, group, generation);
    for (const struct ledger_generation *other = in->generations;
         other < in->generations + in->generation_count; other++) {
        if (other != voted && other->generation.round == generation.round &&
            other->voters[host->index] == voter)
            sim_fail(sim, "promises",
                     "one vote per term: group %u: node %u votes for nodes %u and %u in term %llu",
                     group, host->id, other->generation.node, generation.node,
                     (unsigned long long)generation.round);
    }
    voted->voters[host->index] = voter;
    voted->promises |= 1u << host->index;
}

static bool term_has_leader(const struct ledger_group *in, uint64_t term)
{
    for (size_t i = 0; i < in->generation_count; i++) {
        if (in->generations[i].leads && in->generations[i].generation.round == term)
            return true;
    }
    return false;
}

/* Voters trust what a candidate says of its last entry. */
static void check_candidate(struct sim *sim, const struct sim_host *host, uint32_t group,
                            const struct consensus_message *message)
{
    struct ledger *ledger = sim->ledger;
    struct ledger_generation *generation = ledger_generation(ledger, group, message->generation);
    generation->last = message->last;
    generation->last_term = message->other.round;
    /* Since it asked, the node may have followed a leader in the same turn: one of a later term, or
     * the winner of this one. */
    if (term_has_leader(&ledger->groups[group], message->generation.round) ||
        !base_generation_equal(ledger_replica(ledger, group, host->index)->promise_logged,
                               message->generation))
        return;
    uint32_t last = held(ledger, group, host->index, message->last);
    if (message->last > 0 &&
        (last == 0 || ledger_proposal(ledger, last)->origin.round < message->other.round))
        sim_fail(
            sim, "ballots",
            "election restriction: group %u: node %u asks for votes with an entry in slot %llu "
            "that it does not have",
            group, host->id, (unsigned long long)message->last);
    uint64_t depth = 0;
    for (uint32_t at = last; at != 0 && !is_barrier_after_decided(ledger, group, at); depth++)
        at = ledger_proposal(ledger, at)->previous;
    check_matching(sim, host, group, last, depth);
}

static void check_restriction(struct sim *sim, const struct sim_host *host, uint32_t group,
                              struct base_generation candidate)
{
    const struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (replica->tail_at_promise == 0 || replica->tail_in_doubt ||
        !base_generation_equal(replica->promise_logged, candidate))
        return;
    const struct ledger_generation *generation = ledger_generation(sim->ledger, group, candidate);
    const struct ledger_proposal *own = ledger_proposal(sim->ledger, replica->tail_at_promise);
    sim->coverage->votes_judged++;
    if (own->origin.round > generation->last_term ||
        (own->origin.round == generation->last_term && own->slot > generation->last))
        sim_fail(
            sim, "promises",
            "election restriction: group %u: node %u has slot %llu of term %llu, and votes for "
            "node %u, which has less",
            group, host->id, (unsigned long long)own->slot, (unsigned long long)own->origin.round,
            candidate.node);
}

static void check_alone_in_term(struct sim *sim, const struct sim_host *host, uint32_t group,
                                struct base_generation generation)
{
    const struct ledger_group *in = &sim->ledger->groups[group];
    for (size_t i = 0; i < in->generation_count; i++) {
        struct base_generation other = in->generations[i].generation;
        if (in->generations[i].leads && other.round == generation.round &&
            !base_generation_equal(other, generation))
            sim_fail(sim, "ballots",
                     "election safety: group %u: nodes %u and %u both lead in term %llu", group,
                     other.node, host->id, (unsigned long long)generation.round);
    }
}

/* A leader that was elected late may lack what later terms have decided. */
static void check_complete(struct sim *sim, const struct sim_host *host, uint32_t group,
                           const struct ledger_proposal *barrier)
{
    struct ledger *ledger = sim->ledger;
    const struct ledger_group *in = &ledger->groups[group];
    uint64_t needed = in->decided;
    for (size_t i = in->reign_count;
         i > 0 && in->reigns[i - 1].generation.round > barrier->generation.round; i--)
        needed = in->reigns[i - 1].decided_before;
    if (needed > 0 && value_of(ledger, earlier(ledger, barrier->previous, needed)) !=
                          ledger_slot(ledger, group, needed)->decided)
        sim_fail(sim, "chosen",
                 "leader completeness: group %u: node %u leads in term %llu without the entry that "
                 "is decided in slot %llu",
                 group, host->id, (unsigned long long)barrier->generation.round,
                 (unsigned long long)needed);
}

/* The first entry of a term shows that its leader thinks itself elected. */
static void check_elected(struct sim *sim, const struct sim_host *host, uint32_t group,
                          const struct ledger_proposal *barrier)
{
    const struct ledger_group *in = &sim->ledger->groups[group];
    if (barrier->kind != CONSENSUS_BARRIER)
        sim_fail(sim, "ballots", "group %u: node %u begins term %llu without a barrier", group,
                 host->id, (unsigned long long)barrier->generation.round);
    check_one_vote(sim, host, group, barrier->generation);
    check_alone_in_term(sim, host, group, barrier->generation);
    check_matching(sim, host, group, barrier->previous, UINT64_MAX);
    check_complete(sim, host, group, barrier);
    sim->coverage->terms_with_old_entries += barrier->slot > in->decided + 1;
    sim->coverage->changes_adopted += in->members[barrier->members].slot > in->decided;
}

/* ---- Records ---- */

/* A leader makes a new entry. */
static void check_appended(struct sim *sim, const struct sim_host *host,
                           const struct store_record *record, struct ledger_proposal *entry)
{
    struct ledger *ledger = sim->ledger;
    uint32_t group = record->group,
             newest = ledger_generation(ledger, group, entry->generation)->newest;
    entry->previous = held(ledger, group, host->index, entry->slot - 1);
    entry->members = entry->previous == 0 ? 0 : ledger_proposal(ledger, entry->previous)->members;
    check_proposer(sim, host, record, entry->members);
    if ((entry->previous == 0 && entry->slot > 1) ||
        (newest != 0 && value_of(ledger, newest) != value_of(ledger, entry->previous)))
        sim_fail(sim, "ballots",
                 "leader append-only: group %u: node %u adds slot %llu, which is not at the end of "
                 "its log",
                 group, host->id, (unsigned long long)entry->slot);
    if (newest == 0)
        check_elected(sim, host, group, entry);
    if (entry->kind != CONSENSUS_MEMBERS)
        return;
    entry->members = check_change_read(sim, record, entry->value);
    check_change_proposed(sim, host, record, entry->members);
}

static void proposed(struct sim *sim, const struct sim_host *host,
                     const struct store_record *record, struct ledger_proposal *entry)
{
    struct ledger *ledger = sim->ledger;
    bool learned = record->kind == STORE_RECORD_LEARNED;
    if (!learned && base_generation_equal(record->origin, record->generation)) {
        check_appended(sim, host, record, entry);
        return;
    }
    uint32_t original =
        ledger_find_value(ledger, ledger_slot(ledger, record->group, record->slot), entry->value);
    if (original == 0 ||
        !leader_has(ledger, record->group, record->generation, record->slot, entry->value))
        sim_fail(sim, "ballots",
                 "log matching: group %u, slot %llu: node %u stores an entry that its leader does "
                 "not have",
                 record->group, (unsigned long long)record->slot, host->id);
    entry->previous = ledger_proposal(ledger, original)->previous;
    entry->members = ledger_proposal(ledger, original)->members;
    entry->inherited = true;
}

static void logged(struct sim *sim, const struct sim_host *host, const struct store_record *record,
                   uint32_t proposal)
{
    if (record->kind == STORE_RECORD_LEARNED)
        return;
    check_matching(sim, host, record->group, proposal, 1 /* depth */);
    if (record->generation.node == host->id &&
        base_generation_equal(record->origin, record->generation))
        ledger_generation(sim->ledger, record->group, record->generation)->newest = proposal;
}

/* ---- Messages ---- */

/* The sender's synced record of slot `last` must be the leader's entry, unless a later leader has
 * replaced it since, or the slot is decided. Log matching covers the slots before it. */
static void check_acknowledged(struct sim *sim, const struct sim_host *host, uint32_t group,
                               const struct consensus_message *message)
{
    struct ledger *ledger = sim->ledger;
    const struct ledger_slot *slot = ledger_slot(ledger, group, message->last);
    uint32_t synced = slot->synced[host->index];
    if (message->last == 0 || slot->decided != 0)
        return;
    if (synced != 0 &&
        (compare_terms(ledger_proposal(ledger, synced)->generation, message->generation) >= 0 ||
         leader_has(ledger, group, message->generation, message->last, value_of(ledger, synced))))
        return;
    sim_fail(sim, "durable", "S4: group %u: node %u acknowledges slot %llu, which is not synced",
             group, host->id, (unsigned long long)message->last);
}

static void sent(struct sim *sim, const struct sim_host *host, uint32_t group,
                 const struct consensus_message *message, const struct ledger_entry *entries)
{
    switch (message->type) {
    case RAFT_REQUEST_VOTE:
        check_one_vote(sim, host, group, message->generation);
        check_candidate(sim, host, group, message);
        return;
    case RAFT_VOTE:
        /* A synced term is not enough: the record must name the candidate. */
        if (base_generation_compare(ledger_replica(sim->ledger, group, host->index)->promise_synced,
                                    message->generation) < 0)
            sim_fail(sim, "durable", "S4: group %u: node %u sends a vote that is not synced", group,
                     host->id);
        check_one_vote(sim, host, group, message->generation);
        check_restriction(sim, host, group, message->generation);
        return;
    case RAFT_APPEND:
        for (uint32_t i = 0; i < message->entry_count; i++) {
            if (!leader_has(sim->ledger, group, message->generation, entries[i].slot,
                            entries[i].value))
                sim_fail(sim, "ballots",
                         "leader append-only: group %u, slot %llu: node %u sends another entry "
                         "than its log has",
                         group, (unsigned long long)entries[i].slot, host->id);
        }
        return;
    case RAFT_APPENDED:
        check_acknowledged(sim, host, group, message);
        return;
    case RAFT_MISMATCH:
        sim->coverage->appends_refused++;
        return;
    default:
        return;
    }
}

static uint32_t traits(uint8_t type)
{
    switch (type) {
    case RAFT_REQUEST_VOTE:
        return SIM_STANDS | SIM_VOUCHES | SIM_VOTES;
    case RAFT_VOTE:
        return SIM_VOUCHES | SIM_VOTES;
    case RAFT_APPEND:
    case RAFT_SNAPSHOT:
        return SIM_LEADS | SIM_VOUCHES;
    case RAFT_APPENDED:
        return SIM_VOUCHES | SIM_REPORTS;
    default:
        return 0;
    }
}

static uint32_t members(struct ledger *ledger, uint32_t group,
                        const struct consensus_message *message)
{
    uint32_t newest = ledger_generation(ledger, group, message->generation)->newest;
    return newest == 0 ? 0 : ledger_proposal(ledger, newest)->members;
}

/* ---- The end of the log ---- */

/* A replica keeps the entries above a snapshot if, and only if, they continue it. */
static void check_installed(struct sim *sim, const struct sim_host *host, uint32_t group,
                            const struct consensus_info *info)
{
    struct ledger *ledger = sim->ledger;
    struct ledger_replica *replica = ledger_replica(ledger, group, host->index);
    uint64_t slot = replica->installed;
    replica->tail_in_doubt = false;
    replica->tail_at_promise = 0;
    if (replica->tail_logged == 0)
        return;
    uint32_t base = earlier(ledger, replica->tail_logged, slot);
    bool continues = value_of(ledger, base) == ledger_slot(ledger, group, slot)->decided;
    if (continues && info->last < ledger_proposal(ledger, replica->tail_logged)->slot)
        sim_fail(sim, "snapshots", "group %u: node %u drops entries that continue its snapshot",
                 group, host->id);
    if (continues)
        return;
    sim->coverage->snapshots_in_conflict += base != 0;
    if (info->last > slot)
        sim_fail(sim, "snapshots", "group %u: node %u keeps entries that contradict its snapshot",
                 group, host->id);
    ledger_forget_tail(replica);
}

/* A follower's log ends with the entry that it stored last, also after a restart: it truncates only
 * to store another entry. A leader may have entries that its next turn will log. */
static void turned(struct sim *sim, const struct sim_host *host, uint32_t group,
                   const struct consensus_info *info)
{
    struct ledger *ledger = sim->ledger;
    const struct ledger_replica *replica = ledger_replica(ledger, group, host->index);
    if (host->identity != SIM_GENUINE || replica->damaged || info->role == CONSENSUS_LEADER)
        return;
    if (replica->tail_in_doubt)
        check_installed(sim, host, group, info);
    if (replica->tail_logged == 0)
        return;
    uint64_t end = ledger_proposal(ledger, replica->tail_logged)->slot;
    if (info->last < end)
        sim_fail(sim, "durable", "group %u: node %u drops slot %llu, and no leader has replaced it",
                 group, host->id, (unsigned long long)end);
    if (info->last > end &&
        !is_barrier_after_decided(ledger, group, held(ledger, group, host->index, end + 1)))
        sim_fail(sim, "recovery", "group %u: node %u has slot %llu again, which it had truncated",
                 group, host->id, (unsigned long long)end + 1);
}

const struct sim_protocol sim_raft = {.traits = traits,
                                      .compare = compare_terms,
                                      .proposed = proposed,
                                      .logged = logged,
                                      .sent = sent,
                                      .members = members,
                                      .turned = turned};
