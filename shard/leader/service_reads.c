/*
 * Answers reads (docs/understand/reads.md). The reads of one message share a *slot* of the array `reads`, and wait for
 * one *consensus read*, which proves that this replica still led after they came. Any later state is new enough for
 * them. So a read that then waits for a lock, for the disk or for a later turn needs no further proof.
 *
 * A slot that waits for a proof has none of the flags `locked`, `parked` and `deferred`, since each of them would let it
 * run. STALE reads need no proof, and have a slot only while they are parked. A follower has no other slots.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "ring/token.h"
#include "shard/leader/service_int.h"
#include "shard/machine/locks/stages.h"

enum {
    PARKED_SHARE = 2, /* Parked reads may have half of the slots, so that cached ones find room. */
    PARKED_LOOK_MS = 250, /* The interval at which their deadlines are checked. */
    EXPECTED_OPS = 64, /* The rows of about so many operations are loaded from memory together. */
};

void service_list_append(const struct shard_service *service, struct service_list *list,
                         struct base_bytes item)
{
    list->items = base_array_reserve(service->allocator, list->items, &list->capacity,
                                     list->count + 1, sizeof(*list->items));
    list->items[list->count++] = item;
}

static uint64_t read_id(const struct shard_service *service, uint32_t slot)
{
    return (uint64_t)service->reads[slot].use_count << 32 | slot;
}

static bool has_run(const struct service_reads *reads)
{
    return reads->locked || reads->parked || reads->deferred;
}

static void set_deferred(struct shard_service *service, struct service_reads *reads, bool deferred)
{
    service->reads_deferred = service->reads_deferred - reads->deferred + deferred;
    reads->deferred = deferred;
}

static void unpark(struct shard_service *service, struct service_reads *reads)
{
    service->reads_parked -= reads->parked;
    service->parked_size -= reads->parked ? reads->requests->size : 0;
    reads->parked = false;
}

/* Parks the slot for a read whose rows are missing. False: answer the read WIRE_BUSY, because too much
 * waits for the disk, or the read has waited too long. */
static bool park(struct shard_service *service, struct service_reads *reads,
                 const struct wire_request *request, uint64_t now_ms)
{
    uint64_t waited_ms = now_ms - reads->came_ms;
    /* A STALE read has no last time. That of another read may be from a wrong clock, so the read gets
     * one interval in any case. */
    bool is_late = request->flags != WIRE_REQUEST_STALE && request->last_time != 0 &&
                   request->last_time < service->stamp.last && waited_ms >= PARKED_LOOK_MS;
    if (is_late || waited_ms >= service->config.machine.request_time_max_ms ||
        reads->hold.was_refused)
        return false;
    if (reads->parked)
        return true;
    if (service->reads_parked > 0 &&
        (service->reads_parked >= service->config.read_batches_max / PARKED_SHARE ||
         service->parked_size >= service->blocked.size_max))
        return false;
    reads->parked = true;
    reads->look_at_ms = now_ms + PARKED_LOOK_MS;
    service->reads_parked++;
    service->parked_size += reads->requests->size;
    return true;
}

static void free_reads(struct shard_service *service, uint32_t slot)
{
    struct service_reads *reads = &service->reads[slot];
    if (reads->again)
        service->reads_again--;
    reads->again = reads->locked = false;
    set_deferred(service, reads, false);
    unpark(service, reads);
    store_hold_release(&reads->hold);
    base_buffer_unref(reads->requests);
    reads->requests = NULL;
    reads->confirmed_clock = reads->stamp = 0;
    reads->use_count++;
    reads->next_free = service->reads_free;
    service->reads_free = slot;
}

static struct base_bytes unanswered(const struct service_reads *reads)
{
    return base_bytes_of(reads->requests->data + reads->first, reads->end - reads->first);
}

static void refuse_reads(struct shard_service *service, uint32_t slot,
                         enum wire_answer_status status, uint64_t detail, struct shard_turn *turn)
{
    struct base_bytes rest = unanswered(&service->reads[slot]);
    while (rest.size > 0) {
        struct wire_request request = wire_request_reread(rest);
        service_answer_status(service, turn, service->reads[slot].route, status, request.number,
                              detail);
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
    free_reads(service, slot);
}

static void begin_reads(struct shard_service *service, uint32_t slot, struct shard_turn *turn)
{
    enum torc_status status = shard_group_read(service->group, read_id(service, slot),
                                               service->reads[slot].mode, turn->now_ms);
    if (status == TORC_FULL)
        refuse_reads(service, slot, WIRE_BUSY, 0, turn);
    else if (status != TORC_OK)
        refuse_reads(service, slot, WIRE_NOT_LEADER, shard_service_leader_node(service), turn);
}

/* Returns the first free slot, after adding one if there is none; or SERVICE_READ_NONE. */
static uint32_t first_free_slot(struct shard_service *service)
{
    if (service->reads_free == SERVICE_READ_NONE &&
        service->reads_count < service->config.read_batches_max) {
        service->reads =
            base_array_reserve(service->allocator, service->reads, &service->reads_capacity,
                               service->reads_count + 1, sizeof(*service->reads));
        service->reads[service->reads_count] =
            (struct service_reads){.next_free = SERVICE_READ_NONE};
        service->reads_free = service->reads_count++;
    }
    return service->reads_free;
}

/* Copies reads into a slot, and returns that. SERVICE_READ_NONE: there was no room, and the reads were
 * refused. */
static uint32_t fill_slot(struct shard_service *service, const struct service_list *list,
                          uint64_t route, struct shard_turn *turn)
{
    size_t size = 0;
    for (size_t i = 0; i < list->count; i++)
        size += list->items[i].size;
    uint32_t slot = first_free_slot(service);
    struct base_buffer *requests =
        slot == SERVICE_READ_NONE ? NULL : base_buffer_new(service->pool, size);
    if (requests == NULL) {
        for (size_t i = 0; i < list->count; i++) {
            struct wire_request request = wire_request_reread(list->items[i]);
            service_answer_status(service, turn, route, WIRE_BUSY, request.number, 0);
        }
        return SERVICE_READ_NONE;
    }
    size_t at = 0;
    for (size_t i = 0; i < list->count; i++) {
        memcpy(requests->data + at, list->items[i].data, list->items[i].size);
        at += list->items[i].size;
    }
    service->reads_free = service->reads[slot].next_free;
    service->reads[slot].requests = requests;
    service->reads[slot].first = 0;
    service->reads[slot].end = size;
    service->reads[slot].came_ms = turn->now_ms;
    service->reads[slot].wait = shard_wait_begin(SHARD_WAITS_AS_READ, turn->now_ms);
    service->reads[slot].route = route;
    service->reads[slot].is_stale = false;
    service->reads[slot].hold.is_optional = true;
    return slot;
}

void service_reads_take(struct shard_service *service, const struct service_list *list,
                        enum consensus_read_mode mode, const struct shard_request_batch *batch,
                        struct shard_turn *turn)
{
    uint32_t slot =
        list->count == 0 ? SERVICE_READ_NONE : fill_slot(service, list, batch->route, turn);
    if (slot == SERVICE_READ_NONE)
        return;
    service->reads[slot].mode = mode;
    service->reads[slot].question = batch->question;
    begin_reads(service, slot, turn);
}

static void read_again(struct shard_service *service, uint32_t slot)
{
    service->reads[slot].again = true;
    service->reads_again++;
}

static bool is_walk(const struct wire_request *request)
{
    return wire_op_info(request->ops.data[0])->kind == WIRE_KIND_WALK;
}

/* A walk takes no notice of locks. But a transaction that was prepared before the walk came may have
 * been answered already, and then the walk must see its keys. */
static bool walk_must_wait(const struct shard_service *service, const struct service_reads *reads,
                           const struct wire_request *request)
{
    const struct txn_participant *participant = shard_machine_participant(service->machine);
    const struct txn_prepared *prepared;
    if (!is_walk(request) || TORC_MUTANT(WALK_PASSES_PREPARED))
        return false;
    for (size_t i = 0; (prepared = txn_participant_prepared(participant, i)) != NULL; i++) {
        if (prepared->hold.since <= reads->confirmed_clock)
            return true;
    }
    for (const struct shard_stage *stage = shard_stages_first(service->machine);
         stage != NULL && !TORC_MUTANT(WALK_PASSES_STAGES); stage = stage->next) {
        if (stage->state == SHARD_STAGE_COMMITTED && stage->opened <= reads->confirmed_clock)
            return true;
    }
    return false;
}

/* A read of several rows would run and name all of them only to find that some are still on their way.
 * Turns with such runs are long, and the fetcher starts only a few rows in each turn. */
static bool still_waits(bool has_missing_rows, const struct wire_request *request)
{
    return has_missing_rows && request->op_count > 1;
}

/* Each answer from the state needs the claim: also a failed check, or a refusal. */
static void show_read(struct shard_service *service, uint64_t route,
                      const struct shard_claim *claim, struct shard_turn *turn)
{
    size_t cursor = 0;
    struct shard_outcome outcome;
    while (shard_outcomes_next(service->answers, &cursor, &outcome))
        shard_replies_add_claimed(&turn->replies, turn->allocator, route,
                                  shard_group_id(service->group), claim, outcome.answer);
}

/* Adds the listeners, and puts the longest wait for each key into the answer. */
static void show_listen(struct shard_service *service, uint64_t route,
                        const struct wire_request *request, const struct shard_claim *claim,
                        struct shard_turn *turn)
{
    struct base_builder copy = base_builder_empty(service->allocator);
    struct shard_outcome outcome;
    struct wire_answer answer;
    struct wire_result result;
    struct wire_op op;
    bool is_read = shard_outcomes_next(service->answers, &(size_t){0}, &outcome) &&
                   wire_answer_read(outcome.answer, &answer) == TORC_OK;
    TORC_ASSERT(is_read);
    base_builder_append(&copy, base_bytes_of(outcome.answer.data, WIRE_ANSWER_HEADER_SIZE));
    for (size_t at = 0, cursor = 0;
         wire_result_next(&answer, &at, &result) && wire_op_next(request, &cursor, &op);) {
        const struct shard_listen listen = {
            .token = ring_token(op.key, service->config.machine.vnode_bits),
            .route = route,
            .key_hash = base_hash(op.key),
            .ends = op.b != 0,
            .has_waiter = op.a != 0,
            .key_exists = result.kind == WIRE_RESULT_STAT,
            .waited_ms = op.a - (op.a != 0)};
        if (op.type == WIRE_OP_LISTEN && result.kind != WIRE_RESULT_ERROR)
            result.number = shard_listeners_add(&service->listeners, &listen, turn->now_ms);
        size_t size = wire_result_size(&result);
        (void)wire_result_write(base_builder_grow(&copy, size), size, &result);
    }
    shard_replies_add_claimed(&turn->replies, turn->allocator, route,
                              shard_group_id(service->group), claim, base_builder_bytes(&copy));
    base_builder_fini(&copy);
}

/* Statuses of shard_machine_read, and TORC_FULL: the answers of this turn are full. */
static enum torc_status evaluate_read(struct shard_service *service, struct service_reads *reads,
                                      const struct wire_request *request,
                                      const struct shard_claim *claim, struct shard_turn *turn)
{
    if (shard_replies_are_full(&turn->replies))
        return TORC_FULL;
    if (request->ops.data[0] == WIRE_OP_SUBSCRIBE) {
        shard_feed_subscribe(service->feed, request, reads->route, service->leadership.generation,
                             turn);
        return TORC_OK;
    }
    if (shard_moves_await(service->moves, request) || walk_must_wait(service, reads, request))
        return TORC_BUSY;
    if (is_walk(request) &&
        service_walks_begin(service, request, service->stamp.last, reads->route, turn))
        return TORC_OK;
    uint64_t stamp = reads->stamp != 0 ? reads->stamp : service->stamp.last;
    struct wire_request read = *request;
    if (shard_round_part_count(service->machine) > 0 && !reads->is_stale) {
        const struct wire_request stored = shard_request_stored(service->machine, request);
        read.passes_parts =
            shard_request_may_pass_parts(service->machine, &stored, reads->confirmed_clock);
    }
    enum torc_status status =
        shard_machine_read(service->machine, &read, stamp, &reads->hold, service->answers);
    if (status == TORC_STALE)
        reads->stamp = stamp;
    shard_turn_add_work(turn, shard_machine_take_work(service->machine));
    if (status == TORC_OK && request->ops.data[0] == WIRE_OP_LISTEN)
        show_listen(service, reads->route, request, claim, turn);
    else if (status == TORC_OK)
        show_read(service, reads->route, claim, turn);
    shard_outcomes_clear(service->answers);
    return status;
}

/* Announces the next unanswered reads. Returns where in the slot's buffer those reads end. */
static size_t expect_reads(struct shard_service *service, const struct service_reads *reads)
{
    struct base_bytes rest = unanswered(reads);
    for (size_t ops = 0; rest.size > 0 && ops < EXPECTED_OPS;) {
        struct wire_request request = wire_request_reread(rest);
        if (request.op_count <= EXPECTED_OPS)
            shard_machine_expect(service->machine, &request);
        ops += request.op_count;
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
    return reads->end - rest.size;
}

/* Keeps the reads that must wait, and goes on with the others. Stops if the turn's answers are full, or if a key has
 * expired but the group's clock is behind. The remaining reads then get a new consensus read. */
static void answer_reads(struct shard_service *service, uint32_t slot, struct shard_turn *turn)
{
    struct service_reads *reads = &service->reads[slot];
    uint8_t *bytes = reads->requests->data;
    enum torc_status status = TORC_OK;
    size_t kept = 0, expected_end = 0;
    bool deferred = false, has_missing_rows = reads->parked && !store_hold_is_ready(&reads->hold);
    struct shard_claim claim = {.question = reads->question};
    if (reads->mode == CONSENSUS_READ_CLAIM)
        service_claim_write(service, &claim);
    reads->locked = false;
    unpark(service, reads);
    set_deferred(service, reads, false);
    if (reads->confirmed_clock == 0)
        reads->confirmed_clock = service_machine_clock(service);
    while (reads->first < reads->end) {
        if (reads->first >= expected_end && !shard_turn_is_full(turn))
            expected_end = expect_reads(service, reads);
        struct wire_request request = wire_request_reread(unanswered(reads));
        bool defers = shard_turn_is_full(turn) ||
                      (is_walk(&request) && !service_walks_have_room(service, turn->now_ms));
        status = defers ? TORC_BUSY
                 : still_waits(has_missing_rows, &request)
                     ? TORC_IO
                     : evaluate_read(service, reads, &request, &claim, turn);
        if (status != TORC_OK && status != TORC_BUSY && status != TORC_IO)
            break;
        uint64_t detail = 0;
        bool meets_lock = status == TORC_BUSY && !defers;
        if ((status == TORC_IO && !park(service, reads, &request, turn->now_ms)) ||
            (meets_lock &&
             !service_read_may_wait(service, reads, &request, turn->now_ms, &detail))) {
            service_answer_status(service, turn, reads->route, WIRE_BUSY, request.number, detail);
        } else if (status != TORC_OK) {
            memmove(bytes + kept, request.encoded.data, request.encoded.size);
            kept += request.encoded.size;
            deferred |= defers;
            reads->locked |= meets_lock;
        }
        reads->first += request.encoded.size;
    }
    reads->first -= kept;
    memmove(bytes + reads->first, bytes, kept);
    service->upkeep.tick_wanted |= status == TORC_STALE;
    if (reads->locked && shard_next_entry_hurry_ends(&service->next_entry, turn->now_ms))
        service->unlocked = true; /* The next turn proposes the delayed END. */
    if (status == TORC_STALE || status == TORC_FULL) {
        reads->locked = false;
        unpark(service, reads);
        read_again(service, slot);
    } else if (status == TORC_DAMAGED) {
        refuse_reads(service, slot, WIRE_REFUSED, (uint64_t)status, turn);
    } else if (kept > 0) {
        set_deferred(service, reads, deferred);
    } else {
        free_reads(service, slot);
    }
}

/* The replica need not lead for this. So it cannot move the group's clock, and may show keys that
 * have expired since the last entry. TORC_OK: the read is answered. TORC_IO: its rows are missing.
 * Otherwise this replica cannot answer it. */
static enum torc_status evaluate_stale(struct shard_service *service,
                                       const struct wire_request *request, struct store_hold *hold,
                                       uint64_t route, struct shard_turn *turn)
{
    struct consensus_info info;
    shard_group_info(service->group, &info);
    uint64_t age_ms = turn->now_ms - info.fresh_at_ms;
    if (info.fresh_at_ms == 0 || (age_ms > request->last_time && !TORC_MUTANT(STALE_AGE_IGNORED)) ||
        shard_group_is_stalled(service->group) || shard_group_trouble(service->group) != TORC_OK)
        return TORC_STALE;
    if (shard_replies_are_full(&turn->replies) || shard_turn_is_full(turn) ||
        (is_walk(request) && !service_walks_have_room(service, turn->now_ms))) {
        service_answer_status(service, turn, route, WIRE_BUSY, request->number, 0);
        return TORC_OK;
    }
    if (is_walk(request) && service_walks_begin(service, request, 0 /* stamp */, route, turn))
        return TORC_OK;
    enum torc_status status =
        shard_machine_read(service->machine, request, 0 /* stamp */, hold, service->answers);
    shard_turn_add_work(turn, shard_machine_take_work(service->machine));
    if (status == TORC_OK)
        service_show_answers(service, turn, route);
    else
        shard_outcomes_clear(service->answers);
    return status;
}

bool service_reads_stale(struct shard_service *service, const struct wire_request *request,
                         uint64_t route, struct shard_turn *turn)
{
    service->stale_hold.is_optional = true;
    enum torc_status status = evaluate_stale(service, request, &service->stale_hold, route, turn);
    if (status == TORC_IO)
        service_list_append(service, &service->stale_reads, request->encoded);
    return status == TORC_OK || status == TORC_IO;
}

/* Runs the STALE reads of a slot. A read that this replica can no longer answer is treated as on its
 * arrival: a follower names the leader. The leader has the requester send it again. */
static void answer_stale_reads(struct shard_service *service, uint32_t slot,
                               struct shard_turn *turn)
{
    struct service_reads *reads = &service->reads[slot];
    struct base_bytes rest = unanswered(reads);
    bool has_missing_rows = reads->parked && !store_hold_is_ready(&reads->hold);
    unpark(service, reads);
    reads->end = 0;
    while (rest.size > 0) {
        struct wire_request request = wire_request_reread(rest);
        size_t size = request.encoded.size;
        enum torc_status status =
            still_waits(has_missing_rows, &request)
                ? TORC_IO
                : evaluate_stale(service, &request, &reads->hold, reads->route, turn);
        if (status == TORC_IO && park(service, reads, &request, turn->now_ms)) {
            memmove(reads->requests->data + reads->end, rest.data, size);
            reads->end += size;
        } else if (status == TORC_IO || (status != TORC_OK && shard_service_leads(service))) {
            service_answer_status(service, turn, reads->route, WIRE_BUSY, request.number, 0);
        } else if (status != TORC_OK) {
            service_answer_status(service, turn, reads->route, WIRE_NOT_LEADER, request.number,
                                  shard_service_leader_node(service));
        }
        rest = base_bytes_of(rest.data + size, rest.size - size);
    }
    if (!reads->parked)
        free_reads(service, slot);
}

static void note_wait(const struct shard_service *service, struct service_reads *reads,
                      uint64_t now_ms)
{
    unsigned stage = reads->parked     ? WIRE_CAUSE_COLD_READ
                     : reads->deferred ? WIRE_CAUSE_QUEUE
                                       : SHARD_WAITS_AS_READ;
    if (reads->locked) {
        struct wire_request first = wire_request_reread(unanswered(reads));
        stage = service_block_cause(service, &first);
    }
    shard_wait_enter(&reads->wait, stage, now_ms);
}

static void evaluate_reads(struct shard_service *service, uint32_t slot, struct shard_turn *turn)
{
    struct service_reads *reads = &service->reads[slot];
    turn->replies.wait = reads->wait;
    if (reads->is_stale)
        answer_stale_reads(service, slot, turn);
    else
        answer_reads(service, slot, turn);
    turn->replies.wait = (struct shard_wait){0};
    if (reads->requests != NULL)
        note_wait(service, reads, turn->now_ms);
}

void service_reads_park_stale(struct shard_service *service, uint64_t route,
                              struct shard_turn *turn)
{
    uint32_t slot = service->stale_reads.count == 0
                        ? SERVICE_READ_NONE
                        : fill_slot(service, &service->stale_reads, route, turn);
    if (slot == SERVICE_READ_NONE) {
        store_hold_release(&service->stale_hold);
        return;
    }
    service->reads[slot].is_stale = true;
    service->reads[slot].hold = service->stale_hold;
    service->stale_hold = (struct store_hold){0};
    evaluate_reads(service, slot, turn);
}

static uint64_t resume_at(const struct service_reads *reads, bool acts)
{
    if (!reads->parked || !(acts || reads->is_stale))
        return BASE_NEVER;
    return store_hold_is_ready(&reads->hold) ? 0 : reads->look_at_ms;
}

/* A parked read runs from its beginning, and so meets the locks, the ownership and the clock of the present state. */
void service_reads_resume(struct shard_service *service, bool acts, struct shard_turn *turn)
{
    for (uint32_t i = 0; i < service->reads_count && service->reads_parked > 0; i++) {
        if (resume_at(&service->reads[i], acts) <= turn->now_ms)
            evaluate_reads(service, i, turn);
    }
}

uint64_t service_reads_resume_at(const struct shard_service *service, bool acts)
{
    uint64_t at_ms = BASE_NEVER;
    for (uint32_t i = 0; i < service->reads_count && service->reads_parked > 0 && at_ms > 0; i++)
        at_ms = base_earlier(at_ms, resume_at(&service->reads[i], acts));
    return at_ms;
}

void service_reads_done(struct shard_service *service, const struct consensus_read *read,
                        struct shard_turn *turn)
{
    uint32_t slot = (uint32_t)read->id;
    TORC_ASSERT(slot < service->reads_count);
    if (service->reads[slot].requests == NULL || read_id(service, slot) != read->id)
        return;
    TORC_ASSERT(!service->reads[slot].again && !has_run(&service->reads[slot]));
    if (read->status != TORC_OK)
        refuse_reads(service, slot, WIRE_NOT_LEADER, shard_service_leader_node(service), turn);
    else if (shard_group_is_stalled(service->group))
        read_again(service, slot); /* Applied changes are not all written. */
    else if (read->by_lease && !shard_group_lease_holds(service->group, turn->now_ms))
        read_again(service, slot); /* The lease has expired: a majority must confirm. */
    else
        evaluate_reads(service, slot, turn);
}

void service_reads_refuse_all(struct shard_service *service, struct shard_turn *turn)
{
    for (uint32_t i = 0; i < service->reads_count; i++) {
        if (service->reads[i].requests != NULL)
            refuse_reads(service, i, WIRE_NOT_LEADER, shard_service_leader_node(service), turn);
    }
    TORC_ASSERT(service->reads_again == 0);
}

/* After another consensus read, these reads would find a hot key locked again, each time. */
void service_reads_unlock(struct shard_service *service, struct shard_turn *turn)
{
    for (uint32_t i = 0; i < service->reads_count; i++) {
        if (service->reads[i].locked)
            evaluate_reads(service, i, turn);
    }
}

void service_reads_walk_on(struct shard_service *service, struct shard_turn *turn)
{
    while (service->reads_deferred > 0 && service_walks_have_room(service, turn->now_ms) &&
           !shard_turn_is_full(turn)) {
        uint32_t slot = service->walks.next % service->reads_count;
        service->walks.next = slot + 1;
        if (service->reads[slot].deferred)
            evaluate_reads(service, slot, turn);
    }
}

void service_reads_begin_again(struct shard_service *service, struct shard_turn *turn)
{
    if (service->upkeep.tick_wanted || shard_upkeep_is_waiting(&service->upkeep))
        return;
    for (uint32_t i = 0; i < service->reads_count && service->reads_again > 0; i++) {
        if (service->reads[i].requests == NULL || !service->reads[i].again)
            continue;
        service->reads[i].again = false;
        service->reads_again--;
        begin_reads(service, i, turn);
    }
}

void service_reads_check(const struct shard_service *service)
{
    uint32_t again = 0, deferred = 0, parked = 0, locked = 0;
    for (uint32_t i = 0; i < service->reads_count; i++) {
        const struct service_reads *reads = &service->reads[i];
        TORC_ASSERT(!has_run(reads) || (reads->requests != NULL && !reads->again));
        TORC_ASSERT(reads->requests == NULL ||
                    (reads->is_stale ? reads->parked : shard_service_leads(service)));
        again += reads->again;
        deferred += reads->deferred;
        parked += reads->parked;
        locked += reads->locked;
    }
    TORC_ASSERT(again == service->reads_again && deferred == service->reads_deferred);
    TORC_ASSERT(parked == service->reads_parked && locked <= service->waiters.read_slots);
}
