/*
 * shard/leader/service_walks -- runs the SCANs and COUNTs that may be answered, over as many turns as the
 * disk needs. A walk answers from the state at its beginning (shard/machine/requests/walk.h). So it goes on even if
 * the replica stops leading, or the store refuses writes.
 */
#include "lib/base/assert.h"
#include "shard/leader/service_int.h"

enum {
    /* A group begins no walk in a turn in which it has walked over so many rows. Otherwise many DBSIZEs
     * at once would hold up all other requests, and the heartbeats too. */
    TURN_WALK_ROWS = 4096,
    /* After this time a walk answers with what it has, so that the requester does not give up. */
    WALK_MS_MAX = 100,
};

bool service_walks_have_room(const struct shard_service *service, uint64_t now_ms)
{
    return service->walks.count < SERVICE_WALKS_MAX &&
           (service->walks.at_ms != now_ms || service->walks.rows < TURN_WALK_ROWS);
}

/* Returns false if the walk has ended. */
static bool step(struct shard_service *service, const struct service_walk *running,
                 struct shard_turn *turn)
{
    uint64_t rows_before = shard_machine_rows_walked(service->machine);
    if (turn->now_ms - running->began_ms >= WALK_MS_MAX)
        shard_walk_hurry(running->walk);
    enum torc_status status = shard_walk_step(running->walk, service->answers);
    shard_turn_add_work(turn, shard_machine_take_work(service->machine));
    if (service->walks.at_ms != turn->now_ms)
        service->walks.rows = 0;
    service->walks.rows += shard_machine_rows_walked(service->machine) - rows_before;
    service->walks.at_ms = turn->now_ms;
    if (status == TORC_IO)
        return true;
    if (status == TORC_OK)
        service_show_answers(service, turn, running->route);
    else
        service_answer_status(service, turn, running->route, WIRE_REFUSED, running->number,
                              (uint64_t)status);
    shard_walk_free(running->walk);
    return false;
}

bool service_walks_begin(struct shard_service *service, const struct wire_request *request,
                         uint64_t stamp, uint64_t route, struct shard_turn *turn)
{
    TORC_ASSERT(service->walks.count < SERVICE_WALKS_MAX);
    const struct service_walk running = {.walk = shard_walk_new(service->machine, request, stamp),
                                         .route = route,
                                         .number = request->number,
                                         .began_ms = turn->now_ms};
    if (running.walk == NULL)
        return false;
    if (step(service, &running, turn))
        service->walks.running[service->walks.count++] = running;
    return true;
}

void service_walks_turn(struct shard_service *service, struct shard_turn *turn)
{
    for (uint32_t i = service->walks.count; i-- > 0;) {
        struct service_walk *running = &service->walks.running[i];
        if (shard_turn_is_full(turn) || shard_replies_are_full(&turn->replies))
            return;
        turn->replies.wait = shard_wait_begin(WIRE_CAUSE_COLD_READ, running->began_ms);
        if (shard_walk_is_ready(running->walk) && !step(service, running, turn))
            *running = service->walks.running[--service->walks.count];
        turn->replies.wait = (struct shard_wait){0};
    }
}

bool service_walks_are_ready(const struct shard_service *service)
{
    for (uint32_t i = 0; i < service->walks.count; i++) {
        if (shard_walk_is_ready(service->walks.running[i].walk))
            return true;
    }
    return false;
}

void service_walks_free(struct shard_service *service)
{
    while (service->walks.count > 0)
        shard_walk_free(service->walks.running[--service->walks.count].walk);
}
