/*
 * Keeps the parts of rounds from starving other work (rules 4 and 5 in docs/understand/transactions.md#rounds).
 *
 * Some part has locked a hot key at every moment, so a request that waited for a free key would wait for ever. A request
 * on a single key therefore waits only for the parts that had locked the key when the request came, and *passes* later
 * parts. While any other work waits for a key, the leader refuses the operations of new parts on that key.
 * Replicas do not know what waits, so the leader writes both decisions into the request that it proposes.
 */
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "shard/leader/service_int.h"

/* ---- Requests that wait ---- */

static bool is_wanted(const struct shard_service *service, struct base_bytes key)
{
    if (service->rounds.wanted.count == 0)
        return false;
    struct base_hash_search search =
        base_hash_table_search(&service->rounds.wanted, base_hash(key));
    return base_hash_search_next(&search);
}

void service_rounds_want(struct shard_service *service, const struct wire_request *request)
{
    struct wire_op op;
    if (shard_round_part_count(service->machine) == 0 || wire_request_is_of_round(request) ||
        request->passes_parts ||
        (shard_request_has_one_key(request) && request->flags != WIRE_REQUEST_STALE))
        return;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        /* A walk that only reads passes the later parts too. */
        if (op.key.size == 0 ? wire_op_writes(op.type)
                             : op.type == WIRE_OP_LOCK_PATTERN || shard_request_locks_all(request))
            service->rounds.are_all_wanted = true;
        else if (op.key.size > 0 && !is_wanted(service, op.key))
            base_hash_table_add(&service->rounds.wanted, base_hash(op.key),
                                base_hash_pointer(service));
    }
}

void service_rounds_forget_wanted(struct shard_service *service)
{
    if (service->rounds.wanted.count > 0)
        base_hash_table_fini(&service->rounds.wanted);
    service->rounds.wanted = base_hash_table_empty(service->allocator);
    service->rounds.are_all_wanted = false;
}

/* ---- Writes on a single key ---- */

/* Until the leader acts, its state may lack a part whose round has its place already. */
uint64_t service_came_clock(const struct shard_service *service)
{
    return service->leadership.stage == SHARD_ACTS ? service_machine_clock(service) : 0;
}

/* A later clock than that of the write's arrival only makes it wait for more parts. */
bool service_write_passes_parts(struct shard_service *service, const struct wire_request *stored)
{
    service->rounds.has_met |= shard_round_part_count(service->machine) > 0;
    if (!service->rounds.has_met || service->leadership.stage != SHARD_ACTS)
        return false;
    uint64_t now = service_came_clock(service);
    uint64_t *came = shard_pending_clock(service->pending, stored->client, stored->number);
    if (came != NULL && *came == 0)
        *came = now;
    return shard_request_may_pass_parts(service->machine, stored, came != NULL ? *came : now);
}

/* ---- Parts ---- */

/* `given` and `stored` have one operation of a part each, and the same one. */
static bool must_refuse(struct shard_service *service, const struct wire_request *given,
                        const struct wire_op *op, const struct wire_op *stored)
{
    const struct txn_voter *voter = shard_transactions_voter(service->txns);
    return is_wanted(service, op->key) || shard_moves_keep_locks_off(service->moves, given) ||
           shard_reservations_hold_back(service->reservations, given) ||
           (voter != NULL &&
            txn_locks_conflict(txn_voter_claims(voter), stored->key, TXN_LOCK_EXCLUSIVE));
}

static bool refuses_parts(struct shard_service *service, uint64_t now_ms)
{
    return service->rounds.are_all_wanted || now_ms < service->rounds.refuses_until_ms ||
           service_hold(service) != 0 || shard_transactions_want_all(service->txns, now_ms);
}

bool service_rounds_turn_away(struct shard_service *service, const struct wire_request *request,
                              uint64_t now_ms)
{
    return request->ops.data[0] == WIRE_OP_ROUND_PREPARE && refuses_parts(service, now_ms) &&
           shard_throttle_delay_ms(&service->throttle) > 0;
}

static void part_mark(struct shard_service *service, const struct wire_request *request,
                      uint8_t *copy, uint64_t now_ms)
{
    const struct wire_request stored = shard_request_stored(service->machine, request);
    bool refuses_all = refuses_parts(service, now_ms);
    struct wire_op op, stored_op;
    size_t cursor = 0, stored_cursor = 0;
    if (!refuses_all) {
        service->rounds.last_client = request->client;
        service->rounds.last_number = request->number;
    }
    (void)wire_op_next(request, &cursor, &op);
    (void)wire_op_next(&stored, &stored_cursor, &stored_op);
    uint8_t *position =
        copy + (op.value.data - request->encoded.data) + WIRE_ROUND_PREPARE_HEAD_SIZE;
    for (size_t at = cursor; wire_op_next(request, &cursor, &op); at = cursor, position += 2) {
        const struct wire_request given = {
            .op_count = 1, .ops = base_bytes_of(request->ops.data + at, cursor - at)};
        (void)wire_op_next(&stored, &stored_cursor, &stored_op);
        if (refuses_all || must_refuse(service, &given, &op, &stored_op))
            base_put_le16(position, base_get_le16(position) | WIRE_ROUND_REFUSED);
    }
}

void service_rounds_mark(struct shard_service *service, const struct wire_request *request,
                         uint64_t now_ms)
{
    uint8_t *copy = service->waiting.bytes + service->waiting.end - request->encoded.size;
    TORC_ASSERT(service->waiting.end - service->waiting.first >= request->encoded.size);
    if (request->ops.data[0] == WIRE_OP_ROUND_PREPARE) {
        service->rounds.has_met = true;
        part_mark(service, request, copy, now_ms);
    } else if (service->rounds.has_met && !wire_request_is_of_round(request)) {
        const struct wire_request stored = shard_request_stored(service->machine, request);
        if (!service_write_passes_parts(service, &stored))
            return;
        /* Rule 5: a write of several keys could land before a round on one key, and after it on another. */
        TORC_ASSERT(stored.passes_parts || shard_request_has_one_key(&stored));
        copy[1] |= WIRE_REQUEST_PASSES_PARTS;
    }
}

/* ---- Draining ---- */

void shard_service_refuse_parts(struct shard_service *service, uint64_t until_ms)
{
    service->rounds.refuses_until_ms = until_ms;
}

bool shard_service_has_parts(struct shard_service *service)
{
    const struct service_rounds *rounds = &service->rounds;
    return shard_round_part_count(service->machine) > 0 ||
           shard_pending_wait(service->pending, rounds->last_client, rounds->last_number) != NULL;
}
