#include "shard/leader/upkeep.h"

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "shard/machine/expiry/purge.h"
#include "shard/machine/locks/stages.h"
#include "shard/machine/state/counts.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/state/journal.h"
#include "shard/machine/state/owed.h"

enum {
    COUNT_INTERVAL_MS = 20, /* Leaves most of the time to clients' writes. */
    /* After a step of the purge, the leader rests for as long as the step took. Writes so keep half of the log's time. */
    PURGE_REST_MIN_MS = 2,
    PURGE_REST_MAX_MS = 200,
    /* A stage without a renewal is aborted after one to two such periods. Routers renew every second. */
    STAGE_PERIOD_MS = 3000,
    /* Only entries delete request records. If clients' entries have not done that for so long, TICKs do,
     * down to a size that is not worth waking a group for. */
    RECORDS_OVERDUE_MS = 1000,
    RECORDS_KEPT_SIZE = 1 << 20,
};

void shard_upkeep_reset(struct shard_upkeep *upkeep)
{
    upkeep->tick_wanted = upkeep->is_purging = false;
    upkeep->slot = upkeep->abandon_at_ms = upkeep->abandoned = 0;
    upkeep->trim_history = upkeep->trim_position = 0;
    shard_remover_reset(&upkeep->remover);
    upkeep->indexer = (struct shard_indexer){0};
    upkeep->witness =
        (struct shard_witness){.machine = upkeep->machine, .publisher = upkeep->witness.publisher};
}

bool shard_upkeep_is_waiting(const struct shard_upkeep *upkeep)
{
    return shard_machine_applied_slot(upkeep->machine) < upkeep->slot;
}

static bool propose(struct shard_upkeep *upkeep, const uint8_t *request, size_t size,
                    const struct shard_leader_sink *sink)
{
    uint64_t slot = sink->propose_entry(sink->context, base_bytes_of(request, size));
    if (slot > 0)
        upkeep->slot = slot;
    return slot > 0;
}

static void propose_genesis(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    const struct base_allocator *allocator = upkeep->allocator;
    uint32_t count = upkeep->birth->vnode_count;
    size_t vnodes_size = (count + 1) * sizeof(struct shard_vnode);
    struct shard_vnode *vnodes = base_alloc(allocator, vnodes_size);
    for (uint32_t i = 0; i < count; i++)
        vnodes[i] = (struct shard_vnode){.vnode = upkeep->birth->vnodes[i], .epoch = 1};
    size_t size = shard_genesis_size(count);
    uint8_t *request = base_alloc(allocator, size);
    size_t written = shard_genesis_write(vnodes, count, request, size);
    TORC_ASSERT(written == size);
    (void)propose(upkeep, request, size, sink);
    base_free(allocator, request, size);
    base_free(allocator, vnodes, vnodes_size);
}

static void propose_tick(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    uint8_t request[256];
    size_t size = shard_tick_write(request, sizeof(request));
    if (propose(upkeep, request, size, sink))
        upkeep->tick_wanted = false;
}

static void propose_settings(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    uint8_t request[SHARD_SETTINGS_REQUEST_SIZE];
    const struct shard_settings settings = {.version = upkeep->map->settings.version,
                                            .limits = upkeep->map->limits,
                                            .string_size_max =
                                                upkeep->map->settings.string_size_max,
                                            .is_loading = cluster_map_is_loading(upkeep->map),
                                            .mark = upkeep->map->settings.mark,
                                            .history = upkeep->map->settings.history};
    (void)propose(upkeep, request, shard_settings_request_write(request, &settings), sink);
}

static void propose_close(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    uint8_t request[256];
    size_t size = shard_close_write(request, sizeof(request));
    (void)propose(upkeep, request, size, sink);
}

static bool propose_removal(struct shard_upkeep *upkeep, uint64_t stamp,
                            const struct shard_leader_sink *sink)
{
    uint64_t slot = shard_remover_turn(&upkeep->remover, upkeep->now_ms, stamp, sink);
    if (slot > 0)
        upkeep->slot = slot;
    return slot > 0;
}

static bool propose_reported(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    uint64_t slot = shard_witness_turn(&upkeep->witness, upkeep->now_ms, sink);
    if (slot > 0)
        upkeep->slot = slot;
    return slot > 0;
}

static struct shard_indexer_facts indexer_facts(const struct shard_upkeep *upkeep, uint64_t now_ms)
{
    return (struct shard_indexer_facts){.machine = upkeep->machine,
                                        .map = upkeep->is_held ? NULL : upkeep->map,
                                        .is_short_of_space = upkeep->is_short_of_space,
                                        .now_ms = now_ms};
}

static bool propose_indexing(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    const struct shard_indexer_facts facts = indexer_facts(upkeep, upkeep->now_ms);
    uint64_t slot = shard_indexer_turn(&upkeep->indexer, &facts, sink);
    if (slot > 0)
        upkeep->slot = slot;
    return slot > 0;
}

/* Old data needs one of these counts in any case. So even an idle group gets an entry that names the present level,
 * and that entry begins the sweep of the expiry index. */
static bool has_to_count(const struct shard_upkeep *upkeep)
{
    return !shard_first_count_is_settled(upkeep->machine) ||
           !shard_counts_are_filled(upkeep->machine);
}

static void propose_count(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    uint8_t request[256];
    size_t size = shard_first_count_is_settled(upkeep->machine)
                      ? shard_counts_fill_write(request, sizeof(request))
                      : shard_first_count_write(upkeep->machine, request, sizeof(request));
    (void)propose(upkeep, request, size, sink);
    upkeep->count_at_ms = upkeep->now_ms + COUNT_INTERVAL_MS;
}

/* Call it when the last entry is applied. */
static void purge_rest(struct shard_upkeep *upkeep)
{
    uint64_t rest_ms = PURGE_REST_MIN_MS + upkeep->now_ms - upkeep->purge_at_ms;
    if (rest_ms > PURGE_REST_MAX_MS || shard_purge_is_blocked(upkeep->machine))
        rest_ms = PURGE_REST_MAX_MS;
    upkeep->purge_at_ms = upkeep->now_ms + rest_ms;
    upkeep->is_purging = false;
}

static bool propose_purge(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    uint8_t request[256];
    upkeep->is_purging =
        upkeep->now_ms >= upkeep->purge_at_ms && shard_purge_is_due(upkeep->machine) &&
        propose(upkeep, request, shard_purge_write(request, sizeof(request)), sink);
    if (upkeep->is_purging)
        upkeep->purge_at_ms = upkeep->now_ms;
    return upkeep->is_purging;
}

uint64_t shard_upkeep_wake_at(const struct shard_upkeep *upkeep, uint64_t now_ms)
{
    const struct shard_indexer_facts facts = indexer_facts(upkeep, now_ms);
    uint64_t at_ms = shard_indexer_wake_at(&upkeep->indexer, &facts);
    if (has_to_count(upkeep))
        at_ms = base_earlier(at_ms, upkeep->count_at_ms > now_ms ? upkeep->count_at_ms
                                                                 : now_ms + COUNT_INTERVAL_MS);
    if (shard_purge_is_due(upkeep->machine))
        at_ms = base_earlier(at_ms, upkeep->purge_at_ms > now_ms ? upkeep->purge_at_ms
                                                                 : now_ms + COUNT_INTERVAL_MS);
    return at_ms;
}

uint64_t shard_upkeep_records_at(const struct shard_upkeep *upkeep, uint64_t now_ms, uint64_t stamp)
{
    if (shard_machine_records_bytes(upkeep->machine) <= RECORDS_KEPT_SIZE)
        return BASE_NEVER;
    struct shard_machine_info machine;
    shard_machine_info(upkeep->machine, &machine);
    uint64_t due_ms = base_hlc_to_ms(machine.records_first_time) + RECORDS_OVERDUE_MS;
    return due_ms > base_hlc_to_ms(stamp) ? now_ms + (due_ms - base_hlc_to_ms(stamp)) : now_ms;
}

/* The leader's monotonic clock measures the period, since the group's clock may jump or stand still. */
static void stages_watch(struct shard_upkeep *upkeep, uint64_t clock)
{
    if (upkeep->now_ms < upkeep->abandon_at_ms || shard_stages_first(upkeep->machine) == NULL)
        return;
    upkeep->abandoned = upkeep->abandon_at_ms != 0 ? upkeep->watched : 0;
    upkeep->watched = clock + 1;
    upkeep->abandon_at_ms = upkeep->now_ms + STAGE_PERIOD_MS;
}

uint64_t shard_upkeep_stages_at(const struct shard_upkeep *upkeep)
{
    if (shard_stages_first(upkeep->machine) == NULL)
        return BASE_NEVER;
    return shard_stage_to_finish(upkeep->machine, upkeep->abandoned) != NULL
               ? 0
               : upkeep->abandon_at_ms;
}

/* Steps take turns with the other entries, since both kinds may be due for a long time. */
static bool propose_step(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    uint8_t request[256];
    upkeep->has_stepped =
        !upkeep->has_stepped && shard_stage_to_finish(upkeep->machine, upkeep->abandoned) != NULL &&
        propose(upkeep, request,
                shard_stage_step_write(upkeep->abandoned, request, sizeof(request)), sink);
    return upkeep->has_stepped;
}

/* On a nearly full disk, deleted keys must free space, and not fill the journal. A trim then leaves room for a
 * whole step, or each new row would cost an entry. */
static uint64_t trim_position(const struct shard_upkeep *upkeep)
{
    enum {
        KEPT_SIZE = SHARD_JOURNAL_SHORTAGE_SIZE - SHARD_JOURNAL_TRIM_ROWS * SHARD_JOURNAL_ROW_SIZE
    };
    const struct shard_journal_span *span = shard_machine_journal(upkeep->machine);
    uint64_t position = upkeep->trim_history == span->history ? upkeep->trim_position : 0;
    if (upkeep->is_short_of_space && span->end - span->first > SHARD_JOURNAL_SHORTAGE_SIZE &&
        span->end - KEPT_SIZE > position)
        position = span->end - KEPT_SIZE;
    return position;
}

bool shard_upkeep_has_to_trim(const struct shard_upkeep *upkeep)
{
    return shard_machine_journal(upkeep->machine)->end != 0 &&
           shard_journal_needs_trim(upkeep->machine, trim_position(upkeep));
}

static bool propose_trim(struct shard_upkeep *upkeep, const struct shard_leader_sink *sink)
{
    uint8_t request[256];
    return shard_upkeep_has_to_trim(upkeep) &&
           propose(upkeep, request,
                   shard_journal_trim_write(upkeep->machine, trim_position(upkeep), request,
                                            sizeof(request)),
                   sink);
}

/* Trims take turns with removals, since both may be due for a long time. */
static bool propose_deletion(struct shard_upkeep *upkeep, uint64_t stamp,
                             const struct shard_leader_sink *sink)
{
    bool removes_first = upkeep->has_trimmed;
    upkeep->has_trimmed = false;
    if (removes_first && propose_removal(upkeep, stamp, sink))
        return true;
    upkeep->has_trimmed = propose_trim(upkeep, sink);
    return upkeep->has_trimmed || (!removes_first && propose_removal(upkeep, stamp, sink));
}

/* Proposes the entries that can wait until nothing else is due. */
static void propose_at_leisure(struct shard_upkeep *upkeep,
                               const struct shard_machine_info *machine, uint64_t stamp,
                               const struct shard_leader_sink *sink)
{
    if (upkeep->closes && !upkeep->is_held && !machine->closed &&
        shard_machine_is_unused(upkeep->machine) && shard_owed_all(upkeep->machine).size == 0)
        propose_close(upkeep, sink);
    else if (shard_upkeep_records_at(upkeep, upkeep->now_ms, stamp) <= upkeep->now_ms)
        propose_tick(upkeep, sink);
}

void shard_upkeep_turn(struct shard_upkeep *upkeep, uint64_t stamp,
                       const struct shard_leader_sink *sink)
{
    if (shard_upkeep_is_waiting(upkeep))
        return;
    struct shard_machine_info machine;
    shard_machine_info(upkeep->machine, &machine);
    if (!machine.genesis) {
        propose_genesis(upkeep, sink);
        return;
    }
    if (upkeep->is_purging)
        purge_rest(upkeep);
    stages_watch(upkeep, machine.clock);
    shard_indexer_note_idle(&upkeep->indexer, upkeep->now_ms);
    if (propose_reported(upkeep, sink) || propose_step(upkeep, sink))
        return;
    if (machine.settings.version < upkeep->map->settings.version && !upkeep->is_held)
        propose_settings(upkeep, sink);
    else if (upkeep->tick_wanted)
        propose_tick(upkeep, sink);
    else if (has_to_count(upkeep) && upkeep->now_ms >= upkeep->count_at_ms)
        propose_count(upkeep, sink);
    else if (!propose_purge(upkeep, sink) && !propose_indexing(upkeep, sink) &&
             !propose_deletion(upkeep, stamp, sink))
        propose_at_leisure(upkeep, &machine, stamp, sink);
    if (!shard_upkeep_is_waiting(upkeep))
        (void)propose_step(upkeep, sink);
}
