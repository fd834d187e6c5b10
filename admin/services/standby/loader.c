/* Reads and writes the positions of the shards, and changes the mark. */
#include "admin/services/standby/loader.h"

#include <inttypes.h>

#include "admin/cli/command.h"
#include "admin/cli/text.h"
#include "admin/data/points/lineage.h"
#include "admin/services/standby/loader_int.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "ring/cluster/settings.h"

enum { BREATH_MS = 200, CLOCK_LOOK_MS = 100, FEEDER_NUMBER_BITS = 40 };

struct admin_loader *admin_loader_new(const struct admin_loader_config *config)
{
    struct admin_loader *loader = base_alloc_zero(config->allocator, sizeof(*loader));
    loader->config = *config;
    loader->bytes = base_builder_empty(config->allocator);
    admin_history_state_init(&loader->state, config->allocator);
    return loader;
}

void admin_loader_free(struct admin_loader *loader)
{
    if (loader == NULL)
        return;
    const struct base_allocator *allocator = loader->config.allocator;
    admin_feeder_free(loader->feeder);
    admin_history_state_fini(&loader->state);
    base_builder_fini(&loader->bytes);
    base_array_free(allocator, loader->shards, &loader->shard_capacity, sizeof(*loader->shards));
    base_free(allocator, loader, sizeof(*loader));
}

static uint64_t now_ms(const struct admin_loader *loader)
{
    return loader->config.now_ms(loader->config.context);
}

void admin_loader_receive(struct admin_loader *loader, const struct wire_envelope *envelope,
                          const void *body)
{
    if (loader->feeder != NULL)
        admin_feeder_receive(loader->feeder, envelope, body, now_ms(loader));
}

const struct admin_standby *admin_loader_standby(const struct admin_loader *loader)
{
    return &loader->standby;
}

const char *admin_loader_failure(const struct admin_loader *loader)
{
    return loader->failure.text;
}

const struct admin_error *admin_loader_error(const struct admin_loader *loader)
{
    return &loader->failure;
}

bool loader_fail_reading(struct admin_loader *loader, const struct admin_loader_input *input)
{
    return loader->failure.kind == ADMIN_LOADER_OK &&
           ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, ARCHIVE_FAILS,
                              admin_history_reader_failure(input->reader));
}

static bool is_in_step(const struct admin_standby *standby)
{
    return standby->stage == ADMIN_STANDBY_ADVANCES || standby->stage == ADMIN_STANDBY_REBUILDS;
}

/* Only this function changes the stage. It asserts what holds in each stage. */
static void stage_set(struct admin_loader *loader, enum admin_standby_stage next)
{
    enum {
        UNREAD = 1 << ADMIN_STANDBY_UNREAD,
        BLANK = 1 << ADMIN_STANDBY_BLANK,
        WHOLE = 1 << ADMIN_STANDBY_WHOLE,
        ADVANCES = 1 << ADMIN_STANDBY_ADVANCES,
        REBUILDS = 1 << ADMIN_STANDBY_REBUILDS,
        MIXED = 1 << ADMIN_STANDBY_MIXED,
    };
    static const unsigned may_follow[] = {
        [ADMIN_STANDBY_UNREAD] = UNREAD | BLANK | WHOLE | MIXED,
        [ADMIN_STANDBY_BLANK] = UNREAD | REBUILDS,
        [ADMIN_STANDBY_WHOLE] = UNREAD | ADVANCES | REBUILDS,
        [ADMIN_STANDBY_ADVANCES] = WHOLE | MIXED,
        [ADMIN_STANDBY_REBUILDS] = WHOLE | MIXED,
        [ADMIN_STANDBY_MIXED] = UNREAD | MIXED | WHOLE | REBUILDS,
    };
    struct admin_standby *standby = &loader->standby;
    const struct admin_position *position = &standby->position;
    TORC_ASSERT((may_follow[standby->stage] >> next & 1) != 0);
    standby->stage = next;
    standby->is_blank = next == ADMIN_STANDBY_BLANK;
    standby->is_whole = standby->position.is_reached = next == ADMIN_STANDBY_WHOLE;
    if (standby->is_blank)
        TORC_ASSERT(position->target.number == 0);
    if (standby->is_whole)
        TORC_ASSERT(position->base.number == position->target.number);
    if (is_in_step(standby))
        TORC_ASSERT(loader->feeder != NULL);
    if (next == ADMIN_STANDBY_ADVANCES) {
        TORC_ASSERT(position->base.number != 0);
        TORC_ASSERT(position->base.number < position->target.number);
    }
}

void loader_abandon(struct admin_loader *loader)
{
    if (is_in_step(&loader->standby))
        stage_set(loader, ADMIN_STANDBY_MIXED);
    admin_feeder_free(loader->feeder);
    loader->feeder = NULL;
    loader->version = 0;
}

/* ---- Driving the feeder ---- */

static bool wait_for(struct admin_loader *loader, uint64_t wait_ms)
{
    bool goes_on = loader->config.wait(loader->config.context, wait_ms);
    loader->waited_ms = now_ms(loader);
    return goes_on || ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, LOADER_STOPPED);
}

bool loader_breathe(struct admin_loader *loader)
{
    return now_ms(loader) - loader->waited_ms < BREATH_MS || wait_for(loader, 0);
}

/* Copies loader->settings. A higher limit raises the version of the settings, so the standby must be taken again. */
static bool settings_copy(struct admin_loader *loader)
{
    const struct admin_loader_config *config = &loader->config;
    const struct admin_error *failure = config->set_settings(config->context, &loader->settings);
    if (failure != NULL)
        return ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, SETTINGS_UNCOPIED,
                                  WIRE_CAUSE(ADMIN_REASON_OR(failure, QUOTED)));
    return config->map->settings.version <= loader->version ||
           ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_REPLACED, STANDBY_RECONFIGURED);
}

/* The source keeps its large values when its limits are lowered, so a point's limits may be too low for its rows. */
static bool requests_widen(struct admin_loader *loader)
{
    loader->settings =
        (struct admin_saved_settings){.limits.request_size_max = CLUSTER_REQUEST_LIMIT_MAX};
    return settings_copy(loader);
}

static bool feeder_is_well(struct admin_loader *loader)
{
    struct admin_feeder_failure failure =
        admin_feeder_failure(loader->feeder, loader->config.patience_ms, now_ms(loader));
    if (failure.status == ADMIN_FEEDER_OK)
        return true;
    uint32_t group = admin_feeder_shard(loader->feeder, failure.shard_at).group;
    if (failure.status == ADMIN_FEEDER_TOO_LARGE && !requests_widen(loader))
        return false;
    if (failure.status == ADMIN_FEEDER_COUNT_DIFFERS)
        loader->miscounted_group = group;
    return admin_fail_because(&loader->failure,
                              failure.status == ADMIN_FEEDER_REPLACED ? ADMIN_LOADER_REPLACED
                                                                      : ADMIN_LOADER_FAILED,
                              wire_reason_of(failure.why, "%u", group));
}

/* Drives the feeder until that shard's queue has room, or with SIZE_MAX until all requests are answered. */
static bool drive(struct admin_loader *loader, size_t shard_at)
{
    bool flushes = shard_at == SIZE_MAX;
    if (!loader_breathe(loader)) /* Answers may have waited while the loader was reading. */
        return false;
    while (feeder_is_well(loader)) {
        uint64_t now = now_ms(loader), due_ms = admin_feeder_tick(loader->feeder, flushes, now);
        if (flushes ? due_ms == BASE_NEVER : admin_feeder_has_room(loader->feeder, shard_at))
            return true;
        if (!wait_for(loader, base_earlier(due_ms - now, BREATH_MS)))
            return false;
    }
    return false;
}

static bool add(struct admin_loader *loader, size_t shard_at, const struct shard_load_item *item)
{
    TORC_ASSERT(loader->version != 0);
    TORC_ASSERT(!loader->rehearses);
    TORC_ASSERT(is_in_step(&loader->standby) || loader->standby.stage == ADMIN_STANDBY_MIXED);
    return !admin_feeder_add(loader->feeder, shard_at, item) || drive(loader, shard_at);
}

bool loader_add(struct admin_loader *loader, uint32_t vnode, const struct shard_load_item *item)
{
    return add(loader, admin_feeder_shard_of(loader->feeder, vnode), item);
}

/* ---- Reading positions ---- */

/* *ret_position is all zero if the shard has none. */
static bool position_of(struct admin_loader *loader, size_t at, struct admin_position *ret_position)
{
    struct admin_feeder_shard shard = admin_feeder_shard(loader->feeder, at);
    *ret_position = (struct admin_position){0};
    return shard.position.size == 0 ||
           admin_position_read(shard.position, ret_position) == TORC_OK ||
           ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, POSITION_UNREADABLE,
                              shard.group);
}

static bool latest_find(struct admin_loader *loader, bool *ret_is_blank)
{
    struct admin_standby *standby = &loader->standby;
    struct admin_position position;
    *ret_is_blank = true;
    standby->looked_ms = now_ms(loader);
    standby->position = (struct admin_position){0};
    standby->clock = UINT64_MAX;
    for (size_t at = 0; at < admin_feeder_shard_count(loader->feeder); at++) {
        struct admin_feeder_shard shard = admin_feeder_shard(loader->feeder, at);
        standby->clock = base_earlier(standby->clock, shard.clock);
        if (!position_of(loader, at, &position))
            return false;
        if (shard.position.size > 0 &&
            (*ret_is_blank || position.target.number > standby->position.target.number)) {
            standby->position = position;
            *ret_is_blank = false;
        }
    }
    return true;
}

static bool positions_take(struct admin_loader *loader)
{
    struct admin_position *latest = &loader->standby.position, position;
    size_t count = admin_feeder_shard_count(loader->feeder);
    bool is_whole = true, is_blank;
    stage_set(loader, ADMIN_STANDBY_UNREAD);
    if (!latest_find(loader, &is_blank))
        return false;
    loader->shards = base_array_reserve(loader->config.allocator, loader->shards,
                                        &loader->shard_capacity, count, sizeof(*loader->shards));
    for (size_t at = 0; at < count; at++) {
        struct admin_feeder_shard shard = admin_feeder_shard(loader->feeder, at);
        if (!position_of(loader, at, &position))
            return false;
        if (position.origin != latest->origin || position.layout != shard.layout ||
            shard.group == loader->miscounted_group)
            position = (struct admin_position){0};
        loader->shards[at] =
            (struct loader_shard){position.base, position.checksum, position.last_image};
        is_whole &= position.is_reached && position.target.number == latest->target.number;
        if (position.base.number < latest->base.number)
            latest->base = position.base;
    }
    stage_set(loader, is_blank   ? ADMIN_STANDBY_BLANK
                      : is_whole ? ADMIN_STANDBY_WHOLE
                                 : ADMIN_STANDBY_MIXED);
    return true;
}

enum admin_loader_status admin_loader_look(struct admin_loader *loader)
{
    const struct admin_loader_config *config = &loader->config;
    loader->failure.kind = ADMIN_LOADER_OK;
    if (loader->feeder == NULL)
        loader->feeder = admin_feeder_new(&(struct admin_feeder_config){
            .allocator = config->allocator,
            .map = config->map,
            .client = config->seed,
            .number = config->seed + (loader->feeder_count++ << FEEDER_NUMBER_BITS),
            .version = loader->version,
            .batch_size = config->batch_size,
            .send = config->send,
            .context = config->context});
    admin_feeder_ask(loader->feeder);
    loader->has_answers = drive(loader, SIZE_MAX) && positions_take(loader);
    if (!loader->has_answers)
        loader_abandon(loader);
    return loader->failure.kind;
}

/* ---- The mark ---- */

/* The change is made only if the settings still have this version. */
static bool mark_set(struct admin_loader *loader, uint64_t version, bool begins,
                     enum wire_mark mark)
{
    TORC_ASSERT(!is_in_step(&loader->standby));
    loader_abandon(loader);
    const struct admin_error *failure =
        loader->config.set_mark(loader->config.context, version, begins, mark);
    return failure == NULL ||
           admin_fail_like(&loader->failure,
                           loader->config.map->settings.version != version ? ADMIN_LOADER_REPLACED
                                                                           : ADMIN_LOADER_FAILED,
                           failure);
}

enum admin_loader_status admin_loader_take(struct admin_loader *loader)
{
    const struct cluster_map_settings *settings = &loader->config.map->settings;
    uint64_t version = settings->version;
    loader->failure.kind = ADMIN_LOADER_OK;
    if (!cluster_map_is_standby(loader->config.map)) {
        loader_abandon(loader);
        ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_REPLACED, STANDBY_PROMOTED);
    } else if (mark_set(loader, version, true /* begins */, settings->mark)) {
        loader->version = version + 1; /* The map may already have that of a later loader. */
        loader->recovery = loader->config.map->recovery.begun;
        loader->has_counted = false;
        loader->standby.images_awaited = 0;
        return admin_loader_look(loader);
    }
    return loader->failure.kind;
}

bool admin_loader_has_taken(const struct admin_loader *loader)
{
    /* A recovery of the standby may take its shards back, so their positions must be read again. */
    return loader->version != 0 && loader->version >= loader->config.map->settings.version &&
           loader->recovery == loader->config.map->recovery.begun;
}

static bool must_be_whole(struct admin_loader *loader)
{
    return loader->standby.is_whole || TORC_MUTANT(STANDBY_PROMOTED_MID_LOAD) ||
           admin_fail_with(&loader->failure, ADMIN_LOADER_FAILED,
                           "the standby has not reached a point");
}

uint64_t admin_loader_clock_lag_ms(const struct admin_loader *loader, uint64_t clock)
{
    const struct admin_standby *standby = &loader->standby;
    uint64_t source_ms = base_hlc_to_ms(clock);
    uint64_t own_ms = base_hlc_to_ms(standby->clock) + (now_ms(loader) - standby->looked_ms);
    return source_ms > own_ms ? source_ms - own_ms : 0;
}

enum admin_loader_status admin_loader_check_clocks(struct admin_loader *loader, uint64_t clock)
{
    uint64_t lag_ms = admin_loader_clock_lag_ms(loader, clock);
    loader->failure.kind = ADMIN_LOADER_OK;
    if (lag_ms > ADMIN_LOADER_CLOCK_WAIT_MAX_MS)
        admin_fail_with(
            &loader->failure, ADMIN_LOADER_FAILED,
            "the source's clocks were %" PRIu64
            " s ahead of the standby's present ones, so a new collection could get the id "
            "of an old one. Wait for so long, or restore the archive into another cluster",
            lag_ms / 1000);
    return loader->failure.kind;
}

enum admin_promotion admin_loader_promotion(const struct admin_loader *loader)
{
    const struct admin_standby *standby = &loader->standby;
    if (!loader->has_answers)
        return ADMIN_PROMOTION_UNKNOWN;
    if (standby->position.target.number == 0)
        return ADMIN_PROMOTION_NO_POINT;
    if (standby->stage == ADMIN_STANDBY_REBUILDS)
        return ADMIN_PROMOTION_LOADS_IMAGES;
    if (standby->stage == ADMIN_STANDBY_MIXED)
        return ADMIN_PROMOTION_BETWEEN_POINTS;
    return admin_loader_clock_lag_ms(loader, standby->position.clock) >
                   ADMIN_LOADER_CLOCK_WAIT_MAX_MS
               ? ADMIN_PROMOTION_CLOCKS_BEHIND
               : ADMIN_PROMOTION_POSSIBLE;
}

enum admin_loader_status admin_loader_await_clocks(struct admin_loader *loader)
{
    const struct admin_standby *standby = &loader->standby;
    TORC_ASSERT(loader->version != 0);
    while (admin_loader_look(loader) == ADMIN_LOADER_OK &&
           admin_loader_check_clocks(loader, standby->position.clock) == ADMIN_LOADER_OK &&
           standby->clock <= standby->position.clock && !TORC_MUTANT(STANDBY_ID_REUSED)) {
        for (uint64_t end_ms = now_ms(loader) + CLOCK_LOOK_MS; now_ms(loader) < end_ms;) {
            if (!wait_for(loader, CLOCK_LOOK_MS))
                return loader->failure.kind;
        }
    }
    return loader->failure.kind;
}

enum admin_loader_status admin_loader_pause(struct admin_loader *loader)
{
    TORC_ASSERT(loader->version != 0);
    loader->failure.kind = ADMIN_LOADER_OK;
    if (must_be_whole(loader))
        (void)mark_set(loader, loader->version, true /* begins */, WIRE_MARK_PAUSED);
    return loader->failure.kind;
}

enum admin_loader_status admin_loader_open(struct admin_loader *loader)
{
    /* Shards take no rows while a history is on, and none begins on mixed rows. */
    if (admin_loader_await_clocks(loader) == ADMIN_LOADER_OK &&
        (loader->standby.is_blank || loader->config.map->settings.history.id != 0 ||
         must_be_whole(loader)))
        (void)mark_set(loader, loader->version, false /* begins */, WIRE_MARK_STANDBY);
    return loader->failure.kind;
}

/* ---- Which points the standby may get ---- */

static bool fits(struct admin_loader *loader, const struct admin_history_head *head)
{
    const struct cluster_map *map = loader->config.map;
    if (memcmp(head->cluster, map->cluster.bytes, WIRE_ID_SIZE) == 0)
        return admin_fail_with(
            &loader->failure, ADMIN_LOADER_UNFIT,
            "the archive has the history of this very cluster. A standby is another "
            "cluster, with an id of its own");
    if (head->vnode_bits != map->vnode_bits)
        return admin_fail_with(
            &loader->failure, ADMIN_LOADER_UNFIT,
            "the source has %u vnodes, and this cluster has %u. Make the standby "
            "with the same number",
            1U << head->vnode_bits, 1U << map->vnode_bits);
    if (head->feature_level > map->feature_level)
        return ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, POINT_NEEDS_LEVEL,
                                  head->number, map->feature_level, head->feature_level,
                                  "that point");
    return true;
}

enum admin_loader_status admin_loader_check(struct admin_loader *loader,
                                            const struct admin_history_head *head)
{
    return fits(loader, head) ? ADMIN_LOADER_OK : loader->failure.kind;
}

bool loader_admits(struct admin_loader *loader, const struct admin_loader_input *input,
                   const struct admin_history_head *head)
{
    const struct admin_position *position = &loader->standby.position;
    if (!fits(loader, head))
        return false;
    if (loader->standby.is_blank)
        return true;
    if (memcmp(head->cluster, position->source.bytes, WIRE_ID_SIZE) != 0)
        return input->may_replace ||
               ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FOREIGN, STANDBY_FOREIGN);
    const bool has_rewound =
        admin_history_rewinds(head->recovery) > admin_history_rewinds(position->recovery);
    return head->recovery <= position->recovery || head->recovery == input->accepted_recovery ||
           admin_fail_because(&loader->failure, ADMIN_LOADER_FAILED,
                              has_rewound ? WIRE_REASON(SOURCE_REWOUND, head->recovery)
                                          : WIRE_REASON(SOURCE_RECOVERED, head->recovery));
}

bool loader_find_target(struct admin_loader *loader, const struct admin_loader_input *input,
                        bool *ret_is_found)
{
    const struct admin_position *position = &loader->standby.position;
    struct admin_history_state *state = &loader->state;
    uint64_t target = position->target.number;
    *ret_is_found = false;
    if (target == 0 || target > loader->standby.newest)
        return true;
    if (state->head.number != target) {
        enum torc_status status = admin_history_read_state(input->reader, target, state);
        if (status != TORC_OK)
            return admin_history_is_damage(status) || loader_fail_reading(loader, input);
    }
    *ret_is_found = state->checksum == position->checksum;
    return true;
}

/* ---- Writing positions ---- */

bool loader_aim(struct admin_loader *loader, const struct admin_loader_input *input,
                uint64_t origin, struct admin_position *ret_position)
{
    const struct admin_history_state *state = &loader->state;
    struct base_bytes users = base_builder_bytes(&state->users);
    *ret_position = (struct admin_position){.base = loader->standby.position.base,
                                            .target = {state->head.number, state->head.time_ms},
                                            .origin = origin,
                                            .checksum = state->checksum,
                                            .clock = state->head.clock,
                                            .recovery = state->head.recovery,
                                            .interval_ms = state->head.interval_ms,
                                            .users = input->keeps_users ? 0 : base_hash(users) | 1,
                                            .keeps_users = input->keeps_users};
    memcpy(ret_position->source.bytes, state->head.cluster, WIRE_ID_SIZE);
    ADMIN_STORE(ret_position->archive, "%s", input->archive_name);
    ADMIN_STORE(ret_position->spool, "%s", input->spool_name);
    admin_saved_settings_of_point(state, &loader->settings);
    if (!settings_copy(loader))
        return false;
    if (input->keeps_users || ret_position->users == loader->standby.position.users)
        return true;
    const struct admin_error *failure = loader->config.set_users(loader->config.context, users);
    return failure == NULL || admin_fail_like(&loader->failure, ADMIN_LOADER_FAILED, failure);
}

bool loader_note(struct admin_loader *loader, size_t shard_at)
{
    struct admin_position position = loader->standby.position;
    position.base = loader->shards[shard_at].base;
    position.last_image = loader->shards[shard_at].last_image;
    position.layout = admin_feeder_shard(loader->feeder, shard_at).layout;
    loader->bytes.size = 0;
    admin_position_write(&position, &loader->bytes);
    return add(loader, shard_at,
               &(struct shard_load_item){.kind = SHARD_LOAD_POSITION,
                                         .position = base_builder_bytes(&loader->bytes)});
}

bool loader_begin(struct admin_loader *loader, enum admin_standby_stage stage,
                  const struct admin_position *position)
{
    struct admin_standby *standby = &loader->standby;
    TORC_ASSERT(loader->version != 0);
    loader->is_loading = true;
    standby->position = *position;
    stage_set(loader, stage);
    for (size_t at = 0; at < admin_feeder_shard_count(loader->feeder); at++) {
        loader->shards[at].checksum = position->checksum;
        if (!loader_note(loader, at))
            return false;
    }
    loader->miscounted_group = 0;
    return true;
}

bool loader_end(struct admin_loader *loader)
{
    struct admin_position *position = &loader->standby.position;
    position->is_reached = true;
    for (size_t at = 0; at < admin_feeder_shard_count(loader->feeder); at++) {
        loader->shards[at].base = position->target;
        loader->shards[at].last_image = 0;
        if (!loader_note(loader, at))
            return false;
    }
    if (!drive(loader, SIZE_MAX))
        return false;
    position->base = position->target;
    stage_set(loader, ADMIN_STANDBY_WHOLE);
    return true;
}

enum admin_loader_status admin_loader_declare(struct admin_loader *loader,
                                              const struct admin_position *position)
{
    TORC_ASSERT(loader->version != 0 && position->is_reached);
    loader->failure.kind = ADMIN_LOADER_OK;
    loader->standby.position = *position;
    stage_set(loader, ADMIN_STANDBY_REBUILDS);
    if (!loader_end(loader))
        loader_abandon(loader);
    return loader->failure.kind;
}

enum admin_loader_status admin_loader_empty(struct admin_loader *loader)
{
    loader->failure.kind = ADMIN_LOADER_OK;
    memset(loader->shards, 0, admin_feeder_shard_count(loader->feeder) * sizeof(*loader->shards));
    bool goes_on = loader_begin(loader, ADMIN_STANDBY_REBUILDS, &(struct admin_position){0});
    for (uint32_t vnode = 0; goes_on && vnode >> loader->config.map->vnode_bits == 0; vnode++)
        goes_on = loader_add(loader, vnode,
                             &(struct shard_load_item){.kind = SHARD_LOAD_EMPTY, .vnode = vnode});
    if (!goes_on || !loader_end(loader))
        loader_abandon(loader);
    return loader->failure.kind;
}
