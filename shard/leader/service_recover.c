/*
 * shard/leader/service_recover -- a shard's part in a recovery from a lost majority (docs/adr/0039).
 *
 *     held ── the map has step 3 ─▶ MARKING ── the mark is applied ─▶ DRAINING ── SETTLE ─▶ SETTLING
 *
 * A held leader has no mover, and proposes no PREPARE. But entries from before the hold may be under
 * way, or another replica may have taken over without this one's knowledge. So the leader logs a mark,
 * an empty RECOVER, once the map shows that all survivors hold. When the mark is applied, no entry of any
 * leader can move a vnode or prepare an attempt any more. From then on the leader's state is evidence.
 */
#include "lib/base/mutant.h"
#include "shard/leader/service_int.h"
#include "shard/machine/locks/stages.h"

/* Whether the shard has applied the RECOVER of the run for which the node holds. */
static bool is_settled(const struct shard_service *service)
{
    const struct shard_loss *loss = shard_machine_loss(service->machine);
    return loss->number >= service_hold(service) && !loss->waits;
}

/* A node that restarts with an old map holds again, although the recovery has ended. If its shard has
 * settled, the shard may have transactions from after the recovery. So it counts as having ended that. */
uint32_t shard_service_recovery(const struct shard_service *service)
{
    uint32_t ended = service->config.map->recovery.ended, hold = service_hold(service);
    return hold > ended && is_settled(service) ? hold : ended;
}

static void enter(struct shard_service *service, enum service_recover_stage stage)
{
    service->recover.stage = stage;
    shard_transactions_drain(service->txns, stage == SERVICE_DRAINING && !is_settled(service));
}

void service_recover_reset(struct shard_service *service)
{
    enter(service, SERVICE_UNMARKED);
}

void service_follow_hold(struct shard_service *service, uint64_t now_ms)
{
    uint32_t hold = service_hold(service);
    if (hold == service->recover.hold)
        return;
    service->recover.hold = hold;
    service->upkeep.is_held = hold != 0;
    service->unlocked = true; /* Requests may wait for a vnode that no longer comes. */
    service_recover_reset(service);
    shard_transactions_hold(service->txns, hold != 0);
    shard_moves_retire(service->moves);
    if ((hold == 0 || TORC_MUTANT(RECOVER_MOVES_GO_ON)) && service->leadership.stage == SHARD_ACTS)
        shard_moves_lead(service->moves, service->leadership.generation, now_ms);
}

/* Queues a RECOVER behind all that the leader has queued before. */
static enum torc_status queue_entry(struct shard_service *service,
                                    struct shard_settlement settlement)
{
    struct base_builder request = base_builder_empty(service->allocator);
    enum torc_status status = TORC_OK;
    settlement.number = service->recover.hold;
    settlement.ended = service->config.map->recovery.ended;
    shard_recover_write(&settlement, &request);
    if (WIRE_ENTRY_HEADER_SIZE + request.size > service->config.entry_bytes_max)
        status = TORC_TOO_LARGE;
    else if (!shard_waiting_add(&service->waiting, base_builder_bytes(&request)))
        status = TORC_BUSY;
    base_builder_fini(&request);
    return status;
}

static bool has_step_3(const struct shard_service *service)
{
    uint32_t hold = service->recover.hold;
    return hold != 0 && service->config.map->recovery.begun == hold;
}

void service_recover_turn(struct shard_service *service)
{
    if (service->recover.stage == SERVICE_UNMARKED && has_step_3(service) &&
        queue_entry(service, (struct shard_settlement){0}) == TORC_OK)
        enter(service, SERVICE_MARKING);
}

void service_recover_applied(struct shard_service *service, uint64_t number)
{
    if (service->recover.stage != SERVICE_UNMARKED && number == service->recover.hold)
        enter(service, SERVICE_DRAINING);
}

/* Returns what keeps the leader from reporting, or NULL. */
static const char *drain_obstacle(const struct shard_service *service)
{
    struct shard_machine_info machine;
    shard_machine_info(service->machine, &machine);
    if (service->recover.hold != service_hold(service) || !has_step_3(service))
        return "the leader's node waits for the new map";
    if (service->recover.stage < SERVICE_DRAINING || !machine.genesis ||
        shard_group_is_stalled(service->group))
        return "the leader waits for its log";
    if (machine.txn_prepared > 0 && !TORC_MUTANT(RECOVER_UNDRAINED))
        return "the shard has prepared transactions, and asks their coordinators";
    if (shard_stages_first(service->machine) != NULL && !TORC_MUTANT(RECOVER_UNDRAINED))
        return "the shard waits for the end of a long transaction";
    if (machine.txn_unfinished > 0 && !TORC_MUTANT(RECOVER_UNDRAINED))
        return "other shards have not acknowledged all commits of this one";
    return NULL;
}

enum torc_status shard_service_drained(const struct shard_service *service, const char **ret_text)
{
    if (!shard_service_leads(service)) {
        *ret_text = "this node does not lead the shard";
        return TORC_NOT_LEADER;
    }
    const char *obstacle = drain_obstacle(service);
    *ret_text = obstacle == NULL ? "" : obstacle;
    return obstacle == NULL ? TORC_OK : TORC_BUSY;
}

enum torc_status shard_service_settle(struct shard_service *service,
                                      const struct shard_settlement *settlement,
                                      const char **ret_text)
{
    enum torc_status status = shard_service_drained(service, ret_text);
    if (status != TORC_OK || is_settled(service))
        return status;
    if (service->recover.stage == SERVICE_DRAINING)
        status = queue_entry(service, *settlement);
    if (status == TORC_OK)
        service->recover.stage = SERVICE_SETTLING;
    *ret_text = status == TORC_TOO_LARGE ? "the shard's entries are too small for so many vnodes"
                                         : "the leader waits for its log";
    return status == TORC_OK ? TORC_BUSY : status;
}
