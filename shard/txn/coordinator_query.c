/*
 * Answers questions about the coordinator, and checks its invariants. Nothing here changes it.
 */
#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/txn/coordinator_int.h"
#include "shard/txn/view.h"

struct base_bytes txn_coordinator_answer(const struct txn_coordinator *coordinator,
                                         const struct txn_attempt *attempt, uint32_t group)
{
    const struct txn *txn = find_txn(coordinator, attempt);
    const struct part *part = txn == NULL ? NULL : find_part(txn, group);
    return part == NULL ? base_bytes_of(NULL, 0) : base_bytes_of(part->answer, part->answer_size);
}

uint32_t txn_coordinator_group(const struct txn_coordinator *coordinator,
                               const struct txn_attempt *attempt, uint32_t i)
{
    const struct txn *txn = find_txn(coordinator, attempt);
    return txn != NULL && i < txn->part_count ? txn->parts[i].group : 0;
}

enum txn_decision txn_coordinator_decision(const struct txn_coordinator *coordinator,
                                           const struct txn_attempt *attempt)
{
    if (attempt->group != coordinator->config.group)
        return TXN_DECISION_NONE;
    int order = base_generation_compare(attempt->generation, coordinator->generation);
    if (order > 0 || (order == 0 && attempt->counter > coordinator->counter))
        return TXN_DECISION_NONE; /* A later leader began this attempt, or no one did. */
    const struct txn *txn = find_txn(coordinator, attempt);
    if (txn == NULL)
        return TXN_DECISION_ABORT;
    if (txn->state == TXN_FINISHING)
        return TXN_DECISION_COMMIT;
    bool is_aborted = txn->state == TXN_REFUSED || TORC_MUTANT(TXN_ABORT_SAID_EARLY);
    return is_aborted ? TXN_DECISION_ABORT : TXN_DECISION_NONE;
}

size_t txn_coordinator_count(const struct txn_coordinator *coordinator)
{
    return coordinator->txn_count;
}

size_t txn_coordinator_requests_size(const struct txn_coordinator *coordinator)
{
    return coordinator->requests_size;
}

struct txn_coordinated_view txn_coordinator_view(const struct txn_coordinator *coordinator,
                                                 size_t index)
{
    static const char *const names[] = {
        [TXN_VOTING] = "voting",        [TXN_REFUSED] = "aborting",
        [TXN_PAUSED] = "retrying",      [TXN_DECIDED] = "committing",
        [TXN_PROPOSED] = "committing",  [TXN_FINISHING] = "committed",
        [TXN_FORGETTING] = "committed", [TXN_LEAVING] = "committed",
    };
    TORC_ASSERT(index < coordinator->txn_count);
    const struct txn *txn = coordinator->txns[index];
    return (struct txn_coordinated_view){.attempt = txn->attempt,
                                         .age = txn->age,
                                         .state = names[txn->state],
                                         .since_ms = txn->since_ms,
                                         .retries = txn->tries,
                                         .group_count = txn->part_count};
}

uint32_t txn_coordinator_view_group(const struct txn_coordinator *coordinator, size_t index,
                                    uint32_t part, bool *ret_awaited)
{
    TORC_ASSERT(index < coordinator->txn_count);
    const struct txn *txn = coordinator->txns[index];
    TORC_ASSERT(part < txn->part_count);
    *ret_awaited =
        ((txn->state == TXN_VOTING && txn->parts[part].asked) || txn->state == TXN_FINISHING) &&
        !txn->parts[part].settled;
    return txn->parts[part].group;
}

static void check_txn(const struct txn_coordinator *coordinator, const struct txn *txn)
{
    bool own = base_generation_equal(txn->attempt.generation, coordinator->generation);
    TORC_ASSERT(txn->attempt.group == coordinator->config.group);
    TORC_ASSERT(!own || txn->attempt.counter <= coordinator->counter);
    TORC_ASSERT(own || txn->state >= TXN_PROPOSED);
    TORC_ASSERT(find_part(txn, coordinator->config.group) != NULL);
    TORC_ASSERT(txn->state != TXN_VOTING || !all_parts_settled(txn));
    TORC_ASSERT(txn->state != TXN_DECIDED || all_parts_settled(txn));
    for (uint32_t i = 0; i < txn->part_count; i++)
        TORC_ASSERT(i == 0 || txn->parts[i - 1].group < txn->parts[i].group);
}

void txn_coordinator_check(const struct txn_coordinator *coordinator)
{
    size_t open = 0, requests_size = 0;
    for (size_t i = 0; i < coordinator->txn_count; i++) {
        const struct txn *txn = coordinator->txns[i];
        check_txn(coordinator, txn);
        requests_size += txn->request.bytes.size;
        open += is_open(txn) || txn->state == TXN_PROPOSED;
        TORC_ASSERT(!is_live(txn) || find_txn(coordinator, &txn->attempt) == txn);
    }
    TORC_ASSERT(requests_size == coordinator->requests_size);
    TORC_ASSERT(open == coordinator->open_count);
    TORC_ASSERT(open <= coordinator->config.transactions_max);
}
