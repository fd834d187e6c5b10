/*
 * The part of STATUS that `torc-admin txn` asks for: the transactions that the leader of one group
 * coordinates, and the parts of transactions in that group. Every STATUS has the age of the oldest lock.
 */
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "shard/leader/transactions.h"
#include "shard/machine/locks/stages.h"
#include "shard/node/status/status_int.h"
#include "shard/txn/entry.h"
#include "shard/txn/view.h"

enum {
    LISTED_MAX = 2048,  /* In each of the two lists. */
    GROUPS_MAX = 65536, /* Participants of all listed transactions together. */
    LOCKS_MAX = 100,
    KEY_SIZE_MAX = 128,
};

struct txns_message {
    Torc__Wire__Txns message; /* First, so that its address is that of the whole. */
    Torc__Wire__TxnStatus coordinated[LISTED_MAX], *coordinated_pointers[LISTED_MAX];
    Torc__Wire__TxnStatus parts[LISTED_MAX], *part_pointers[LISTED_MAX];
    Torc__Wire__TxnLock blocked[LISTED_MAX], locks[LOCKS_MAX], *lock_pointers[LOCKS_MAX];
    uint32_t groups[GROUPS_MAX], awaited[GROUPS_MAX];
    size_t lock_count, group_count;
};

uint64_t node_txn_id(const struct txn_age *age)
{
    uint8_t bytes[TXN_AGE_SIZE];
    txn_age_write(bytes, age);
    return age->time == 0 ? 0 : base_hash(base_bytes_of(bytes, sizeof(bytes)));
}

void node_status_of_locks(const struct node_core *node, const struct node_replica *replica,
                          Torc__Wire__ReplicaStatus *status)
{
    if (replica->service == NULL || !shard_service_leads(replica->service))
        return;
    const struct txn_participant *participant =
        shard_machine_participant(shard_service_machine(replica->service));
    const struct txn_prepared *prepared, *oldest = NULL;
    for (size_t i = 0; (prepared = txn_participant_prepared(participant, i)) != NULL; i++) {
        if (oldest == NULL || prepared->hold.since < oldest->hold.since)
            oldest = prepared;
    }
    if (oldest == NULL)
        return;
    uint64_t stamp = shard_service_peek_stamp(replica->service, &node->clocks, node->now_ms);
    if (stamp > oldest->hold.since)
        status->lock_age_ms = base_hlc_to_ms(stamp - oldest->hold.since);
    status->lock_coordinator = oldest->attempt.group;
}

static Torc__Wire__TxnStatus status_of(const struct txn_attempt *attempt, const struct txn_age *age,
                                       const char *state)
{
    Torc__Wire__TxnStatus status = TORC__WIRE__TXN_STATUS__INIT;
    uint8_t bytes[TXN_ATTEMPT_SIZE];
    txn_attempt_write(bytes, attempt);
    status.id = node_txn_id(age);
    status.attempt = base_hash(base_bytes_of(bytes, sizeof(bytes)));
    status.coordinator = attempt->group;
    status.state = (char *)(uintptr_t)state;
    return status;
}

static void add_coordinated(struct txns_message *all, const struct shard_transactions *txns,
                            size_t index, uint64_t now_ms)
{
    const struct txn_coordinator *coordinator = shard_transactions_coordinator(txns);
    const struct txn_three_phase *phases = shard_transactions_three_phase(txns);
    struct txn_coordinated_view view = txn_coordinator_view(coordinator, index);
    if (all->message.n_coordinated == LISTED_MAX ||
        view.group_count > GROUPS_MAX - all->group_count) {
        all->message.more = true;
        return;
    }
    Torc__Wire__TxnStatus *status = &all->coordinated[all->message.n_coordinated];
    all->coordinated_pointers[all->message.n_coordinated++] = status;
    *status = status_of(&view.attempt, &view.age, view.state);
    status->age_ms = view.since_ms == 0 ? 0 : now_ms - view.since_ms;
    status->retries = view.retries;
    status->groups = all->groups + all->group_count;
    status->awaited = all->awaited + all->group_count;
    all->group_count += view.group_count;
    for (uint32_t i = 0; i < view.group_count; i++) {
        bool awaited;
        uint32_t group = txn_coordinator_view_group(coordinator, index, i, &awaited);
        status->groups[status->n_groups++] = group;
        if (phases != NULL && txn_three_phase_awaits(phases, &view.attempt, group)) {
            status->state = (char *)(uintptr_t) "precommit";
            awaited = true;
        }
        if (awaited)
            status->awaited[status->n_awaited++] = group;
    }
}

static Torc__Wire__TxnLock *lock_fill(Torc__Wire__TxnLock *lock, const struct txn_lock_want *want)
{
    torc__wire__txn_lock__init(lock);
    lock->key.data = (uint8_t *)(uintptr_t)want->key.data;
    lock->key.len = want->key.size < KEY_SIZE_MAX ? want->key.size : KEY_SIZE_MAX;
    lock->key_size = (uint32_t)want->key.size;
    lock->exclusive = want->mode == TXN_LOCK_EXCLUSIVE;
    return lock;
}

static void add_part(struct txns_message *all, const struct txn_part_view *view,
                     const Torc__Wire__TxnsRequest *request, uint64_t stamp)
{
    if (all->message.n_parts == LISTED_MAX) {
        all->message.more = true;
        return;
    }
    size_t place = all->message.n_parts++;
    Torc__Wire__TxnStatus *status = all->part_pointers[place] = &all->parts[place];
    /* No coordinator lists a round, so only its parts can say what it is. */
    *status = status_of(&view->attempt, &view->hold->age,
                        txn_attempt_is_round(&view->attempt) ? "round" : view->state);
    status->holds = view->holds;
    status->lock_count = view->hold->count;
    if (view->holds && stamp > view->hold->since)
        status->age_ms = base_hlc_to_ms(stamp - view->hold->since);
    if (view->blocker != NULL) {
        status->blocker = node_txn_id(&view->blocker->age);
        status->blocked = lock_fill(&all->blocked[place], &view->blocked);
    }
    if (status->id != request->locks_of)
        return;
    const struct txn_lock *cursor = NULL;
    struct txn_lock_want want;
    status->locks = all->lock_pointers + all->lock_count;
    while (all->lock_count < LOCKS_MAX && txn_hold_next(view->hold, &cursor, &want))
        status->locks[status->n_locks++] = lock_fill(&all->locks[all->lock_count++], &want);
}

/* A stage has no attempt, and so no coordinator. The listed locks are those of its first part. */
static void add_stage(struct txns_message *all, const struct shard_stage *stage,
                      const Torc__Wire__TxnsRequest *request, uint64_t stamp)
{
    static const char *const states[] = {[SHARD_STAGE_OPEN] = "staging",
                                         [SHARD_STAGE_COMMITTED] = "committing",
                                         [SHARD_STAGE_ABORTED] = "aborting"};
    struct txn_hold hold = stage->first->hold;
    hold.since = stage->opened;
    for (const struct shard_staged_part *part = stage->first->next; part != NULL; part = part->next)
        hold.count += part->hold.count;
    add_part(all,
             &(struct txn_part_view){.state = states[stage->state], .hold = &hold, .holds = true},
             request, stamp);
}

Torc__Wire__Txns *node_status_txns_new(const struct node_core *node,
                                       const Torc__Wire__TxnsRequest *request)
{
    const struct node_replica *replica =
        request == NULL ? NULL : node_find_replica(node, request->group);
    if (replica == NULL || replica->service == NULL)
        return NULL;
    const struct shard_transactions *txns = shard_service_transactions(replica->service);
    const struct txn_coordinator *coordinator = shard_transactions_coordinator(txns);
    const struct txn_voter *voter = shard_transactions_voter(txns);
    if (coordinator == NULL)
        return NULL;
    struct txns_message *all = base_alloc(node->allocator, sizeof(*all));
    torc__wire__txns__init(&all->message);
    all->message.coordinated = all->coordinated_pointers;
    all->message.parts = all->part_pointers;
    all->message.splits = shard_transactions_splits(txns);
    all->lock_count = all->group_count = 0;
    for (size_t i = 0; i < txn_coordinator_count(coordinator); i++)
        add_coordinated(all, txns, i, node->now_ms);
    uint64_t stamp = shard_service_peek_stamp(replica->service, &node->clocks, node->now_ms);
    for (const struct shard_stage *stage =
             shard_stages_first(shard_service_machine(replica->service));
         stage != NULL; stage = stage->next)
        add_stage(all, stage, request, stamp);
    for (size_t i = 0; i < txn_voter_count(voter); i++) {
        struct txn_part_view view;
        if (txn_voter_view(voter, i, &view))
            add_part(all, &view, request, stamp);
    }
    return &all->message;
}

void node_status_txns_free(const struct node_core *node, Torc__Wire__Txns *txns)
{
    base_free(node->allocator, txns, sizeof(struct txns_message));
}
