/* Takes and reads cuts as `torc-admin backup` does, one after the other, beside the recorders. */
#include "admin/client/cut/walk.h"
#include "tests/sim/operator.h"
#include "tests/sim/recording.h"
#include "tests/sim/sim.h"

enum { HOLD_MS = 100, REST_US_MAX = 2000000 };

struct sim_backup {
    struct sim *sim;
    struct sim_points *points;
    uint64_t journal_size;
    struct admin_instant *instant; /* NULL: the cluster has no map yet. */
    struct cut_client client;
    enum { RESTS, CUTS, READS } stage;
    uint64_t cut, released_cut, begin_us;
    struct cut_walk walk;
};

static bool send(void *context, const struct cluster_map_node *node, struct admin_message message)
{
    struct sim_backup *backup = context;
    if (message.type == WIRE_TYPE_BACKUP && backup->released_cut != backup->cut &&
        ((const Torc__Wire__Backup *)message.body)->step == TORC__WIRE__BACKUP__STEP__RELEASE) {
        backup->released_cut = backup->cut;
        check_points_cut(backup->points, backup->cut, backup->journal_size);
    }
    if (backup->sim->hosts[node->id - 1].node == NULL)
        return false;
    map_tool_send_as(backup->sim, RECORDING_BACKUP_LIFE, node->id - 1, message.type, message.body);
    return true;
}

/* The cut yields: long transactions that wait for it would look like a circle to `progress`. */
static void begin(struct sim_backup *backup)
{
    struct sim *sim = backup->sim;
    const struct admin_instant_config config = {sim->allocator, moves_map(sim), send, backup};
    backup->begin_us = sim->now_us + sim_draw(sim, 1, REST_US_MAX);
    if (config.map == NULL)
        return;
    if (backup->instant == NULL) {
        backup->instant = admin_instant_new(&config);
        backup->client = cut_client_of(&config, admin_instant_map(backup->instant), sim->now_us);
    }
    admin_instant_begin(backup->instant, ++backup->cut,
                        (struct admin_cut_wish){.hold_ms = HOLD_MS, .yields = true}, sim->now_us);
    backup->stage = CUTS;
}

static void cut_wait(struct sim_backup *backup)
{
    const struct admin_cut_result *result = admin_instant_result(backup->instant);
    cut_wake_at(&backup->client, admin_instant_tick(backup->instant, backup->sim->now_us));
    if (backup->client.due_us != BASE_NEVER)
        return;
    backup->stage = result->failure.kind == ADMIN_CUT_TAKEN ? READS : RESTS;
    if (backup->stage == RESTS)
        return;
    admin_instant_hand_over(backup->instant);
    check_points_backup_begin(backup->points);
    cut_walk_init(&backup->walk, &backup->client, backup->cut, result,
                  (struct cut_taker){.take = check_points_backup_row, .context = backup->points});
}

/* No fault of a run damages rows unnoticed, so a wrong checksum shows a bug. */
static void rows_read(struct sim_backup *backup)
{
    struct cut_walk *walk = &backup->walk;
    enum admin_step step;
    cut_views_keep(&backup->client, &walk->snapshot.views);
    while ((step = cut_walk_run(walk)) == ADMIN_GOES_ON)
        continue;
    if (step == ADMIN_WAITS)
        return;
    if (step == ADMIN_DONE)
        check_points_backup_end(backup->points, backup->cut);
    else if (strstr(walk->failure.text, "checksum") != NULL)
        sim_fail(backup->sim, "points", "a backup fails: %s", walk->failure.text);
    cut_views_end(&backup->client, &walk->snapshot.views);
    cut_walk_fini(walk);
    backup->stage = RESTS;
}

uint64_t recording_backup_step(struct sim_backup *backup, bool may_begin)
{
    uint64_t now_us = backup->sim->now_us;
    if (backup->stage == RESTS && may_begin && now_us >= backup->begin_us)
        begin(backup);
    backup->client.now_us = now_us;
    backup->client.due_us = BASE_NEVER;
    if (backup->stage == CUTS)
        cut_wait(backup);
    if (backup->stage == READS)
        rows_read(backup);
    if (backup->stage != RESTS)
        return backup->client.due_us;
    return !may_begin ? BASE_NEVER : backup->begin_us > now_us ? backup->begin_us : now_us + 1;
}

void recording_backup_receive(struct sim_backup *backup, const struct wire_envelope *envelope,
                              const ProtobufCMessage *body)
{
    backup->client.now_us = backup->sim->now_us;
    if (!cut_readers_receive(&backup->client, envelope, body))
        admin_instant_receive(backup->instant, envelope, body, backup->sim->now_us);
}

struct sim_backup *recording_backup_new(struct sim *sim, struct sim_points *points,
                                        uint64_t journal_size)
{
    struct sim_backup *backup = base_alloc_zero(sim->allocator, sizeof(*backup));
    *backup = (struct sim_backup){.sim = sim, .points = points, .journal_size = journal_size};
    return backup;
}

void recording_backup_free(struct sim_backup *backup)
{
    if (backup->stage == READS)
        cut_walk_fini(&backup->walk);
    admin_instant_free(backup->instant);
    base_free(backup->sim->allocator, backup, sizeof(*backup));
}
