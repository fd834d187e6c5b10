/*
 * Checks that all copies of a request that writes get the same answer (S17), to the byte of its
 * results. Otherwise the client cannot tell what its request did. shard/machine/memory/records.c keeps the
 * first answer.
 *
 * Also checks that answers go to the router that asked.
 */
#include "lib/base/assert.h"
#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/sim.h"
#include "lib/wire/bundle.h"
#include "lib/wire/owed.h"

static struct sim_request *request_of(struct sim *sim, struct sim_router *router, uint64_t number)
{
    number = wire_owed_count(number);
    TORC_ASSERT(number < SIM_REQUESTS_MAX);
    router->requests =
        base_array_reserve(sim->allocator, router->requests, &router->requests_capacity,
                           (size_t)number + 1, sizeof(*router->requests));
    while (router->request_count <= number)
        router->requests[router->request_count++] = (struct sim_request){0};
    return &router->requests[number];
}

void check_request_sent(struct sim *sim, struct sim_router *router,
                        const struct router_message *message)
{
    struct base_bytes rest = message->payload;
    while (rest.size > 0) {
        struct wire_request request;
        if (wire_request_read(rest, &sim->map.limits, &request) != TORC_OK)
            sim_fail(sim, "codec", "router %u sends a request that does not decode",
                     router->index + 1);
        struct sim_request *kept = request_of(sim, router, request.number);
        sim->coverage->copies_of_requests += kept->copies > 0;
        if (request.ops.data[0] == WIRE_OP_RESERVE)
            jobs_reservation_sent(sim, router->index);
        if (kept->copies++ == 0) {
            kept->writes = wire_request_writes(&request);
            bool stale = (request.flags & WIRE_REQUEST_STALE) != 0;
            kept->group = stale ? 0 : check_reads_group(sim, &request);
            kept->asked_us = sim->now_us;
            kept->question_before = check_confirm_question_before(sim, router);
            kept->commits_round = request.ops.data[0] == WIRE_OP_ROUND_COMMIT;
            stages_note_sent(sim, &request, kept);
            rounds_meet_request(sim, router, &request);
            fault_homes_meet_request(sim, router, &request);
        }
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
}

bool check_requests_answered(struct sim *sim, struct sim_router *router, struct base_bytes requests)
{
    while (requests.size > 0) {
        struct wire_request request;
        if (wire_request_read(requests, &sim->map.limits, &request) != TORC_OK)
            sim_fail(sim, "codec", "router %u repeats a request that does not decode",
                     router->index + 1);
        if (request_of(sim, router, request.number)->dones == 0)
            return false;
        requests = base_bytes_of(requests.data + request.encoded.size,
                                 requests.size - request.encoded.size);
    }
    return true;
}

/* The id by which groups know the requests of a router's life. */
static struct wire_client_id client_of(const struct sim_router *router)
{
    return (struct wire_client_id){.high = router->index + 1, .low = router->life};
}

static void check_answer(struct sim *sim, const struct sim_host *host, struct sim_router *router,
                         uint32_t group, const struct wire_claim *claim,
                         const struct wire_answer *answer)
{
    sim->coverage->not_leader += answer->status == WIRE_NOT_LEADER;
    sim->coverage->busy_answers += answer->status == WIRE_BUSY;
    sim->coverage->requests_sent_to_rounds +=
        answer->status == WIRE_BUSY && answer->detail == WIRE_BUSY_PART;
    sim->coverage->moved_answers += answer->status == WIRE_MOVED;
    if (answer->status == WIRE_WAKE || (answer->status == WIRE_DONE && answer->number == 0))
        return; /* It answers no request. */
    struct sim_request *request = request_of(sim, router, answer->number);
    if (request->copies == 0)
        sim_fail(sim, "answers", "an answer to request %llu, which router %u did not send",
                 (unsigned long long)answer->number, router->index + 1);
    check_stage_waited(sim, request, answer->number);
    stages_note_answer(sim, request, answer);
    if (claim != NULL && request->writes)
        sim_fail(sim, "confirm", "node %u answers a write with a claim", host->id);
    if (answer->status != WIRE_DONE)
        return;
    check_level_executed(sim, host);
    if (!request->writes) {
        /* Its keys may belong to another group by now. */
        if (claim != NULL)
            check_read_claimed(sim, host, group, claim->generation, request->asked_us);
        else if (request->group != CLUSTER_PLACEMENT_GROUP)
            check_read(sim, host, group, request->asked_us);
        return;
    }
    struct wire_result first;
    /* The results of a part last only as long as the record of its prepare. Later the group says that it has none. */
    if (request->commits_round && wire_result_next(answer, &(size_t){0}, &first) &&
        first.kind == WIRE_RESULT_NIL)
        return;
    uint64_t slot = check_effects_slot(sim, client_of(router), answer->number, &group);
    if (slot != 0)
        check_reads_written(sim, group, slot);
    uint64_t hash = base_hash(answer->results);
    if (request->dones++ == 0)
        request->answer = hash;
    else
        sim->coverage->answers_from_records++;
    bool may_be_undone = sim->recovery.forced != 0 && request->asked_us <= sim->recovery.lost_us;
    if (request->answer != hash && !may_be_undone)
        sim_fail(sim, "answers", "request %llu of router %u is answered in two ways",
                 (unsigned long long)answer->number, router->index + 1);
}

static void check_reply(struct sim *sim, const struct sim_host *host, struct sim_router *router,
                        const Torc__Wire__Reply *reply, struct base_bytes rest)
{
    struct wire_claim claim;
    bool has_claim = check_confirm_claim(sim, host, reply, &claim);
    if (reply->stamp != 0)
        check_expiry_lead(sim, reply->group, reply->clock_ahead_ms);
    while (rest.size > 0) {
        struct wire_answer answer;
        if (wire_answer_read(rest, &answer) != TORC_OK)
            sim_fail(sim, "codec", "node %u sends an answer that does not decode", host->id);
        check_answer(sim, host, router, reply->group, has_claim ? &claim : NULL, &answer);
        rest = base_bytes_of(rest.data + answer.encoded.size, rest.size - answer.encoded.size);
    }
}

void check_reply_sent(struct sim *sim, const struct sim_host *host, const struct sim_head *head,
                      const struct wire_envelope *envelope)
{
    if (head->to < SIM_NODES_MAX || head->to == SIM_TOOL)
        sim_fail(sim, "routes", "a reply goes to place %u, which is no router", head->to);
    struct sim_router *router = &sim->routers[head->to - SIM_NODES_MAX];
    check_confirm_sent(sim, host, envelope);
    if (head->to_route != sim_route(head->to, router->life))
        return;
    struct wire_bundle bundle = check_codec_bundle(sim, envelope);
    struct base_bytes answers;
    const Torc__Wire__Reply *reply;
    while ((reply = wire_bundle_next_reply(&bundle, &answers)) != NULL)
        check_reply(sim, host, router, reply, answers);
}
