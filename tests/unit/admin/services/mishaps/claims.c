#include <inttypes.h>

#include "admin/cli/report.h"
#include "admin/data/history/commands/copy.h"
#include "admin/inspect/status/history.h"
#include "tests/lib/scratch.h"
#include "tests/unit/admin/blank.h"
#include "tests/unit/admin/services/mishaps/day.h"

static const struct day_truth *truth_of(uint64_t cut, uint64_t checksum)
{
    size_t at = 0;
    while (cut != 0 ? day.truths[at].cut != cut : day.truths[at].checksum != checksum) {
        at++;
        TORC_ASSERT(at < day.truth_count);
    }
    return &day.truths[at];
}

/* ---- The history ---- */

/* Returns the recorder's report if `torc-admin status` prints "restorable", or else NULL. */
static const Torc__Wire__ToolReport *claim_read(void)
{
    static struct admin_status status;
    static struct cluster_map map;

    char line[512] = "";
    const Torc__Wire__StatusReply *reply = rig_status();
    map.settings.history.id = trio_newest_map(rig.trio)->settings.history.id;
    status.map = &map;
    status.count = 1;
    status.nodes[0].report = decoded(reply);
    FILE *out = fmemopen(line, sizeof(line), "w");
    admin_history_show(&status, trio_wall_ms(rig.trio),
                       &(struct admin_screen){.out = out, .columns = 200});
    fclose(out);
    admin_report_free(status.nodes[0].report);
    return strstr(line, "restorable") != NULL ? reply->tools[0] : NULL;
}

static bool record_add(void *digest, const struct admin_record *record)
{
    *(uint64_t *)digest += record->is_collection ? 0 : day_digest(record->key, record->value);
    return true;
}

/* Takes the steps of `restore --at` up to the backup that it would send to a cluster. */
static void restore(struct admin_history_source *source, struct admin_history_moment moment)
{
    char dir[SCRATCH_PATH_SIZE];
    const struct admin_history_copying how = {
        .dir = scratch_make(dir), .temp_dir = dir, .fields = json_object()};
    struct admin_history_head head;
    struct admin_manifest manifest;
    uint64_t digest = 0;
    int code = admin_history_choose(source, &moment, &head);
    if (code == 0)
        code = admin_history_copy(source, &head, &how, &manifest);
    if (code != 0 && code != ADMIN_EXIT_PARTIAL)
        day_breach("a restore of point %" PRIu64 " or time %" PRIu64 " fails: %s", moment.point,
                   moment.time_ms, admin_said());
    else if (!admin_archive_read(dir, &manifest, "reading", record_add, &digest) ||
             digest != truth_of(head.cut, 0)->digest ||
             (code == ADMIN_EXIT_PARTIAL) != truth_of(head.cut, 0)->has_unfinished_key)
        day_breach("point %" PRIu64 " has wrong keys, or the wrong exit status %d", head.number,
                   code);
    day_counts.restores++;
    day_counts.partial_restores += code == ADMIN_EXIT_PARTIAL;
    json_decref(how.fields);
    scratch_remove(dir);
}

/* The pruner may have passed the oldest point since the last report. */
static uint64_t unpruned_ms(struct admin_history_source *source, uint64_t time_ms)
{
    struct admin_history_head head;
    return day.kept.oldest > 1 &&
                   admin_history_read_head(source->reader, day.kept.oldest, &head) == TORC_OK &&
                   head.time_ms > time_ms
               ? head.time_ms
               : time_ms;
}

void claims_demand_history(void)
{
    const Torc__Wire__ToolReport *claim = claim_read();
    day_counts.denials += claim == NULL;
    if (claim == NULL)
        return;
    day_counts.narrowed_claims += claim->damaged_objects > 0;
    struct admin_history_source source = {
        .location = "archive",
        .word = (char[]){"archive"},
        .reader = admin_history_reader_new(&day.store, 0 /* threads */)};
    if (admin_history_read_span(source.reader, &source.span) == TORC_OK) {
        uint64_t oldest_ms = base_earlier(unpruned_ms(&source, claim->oldest_ms), claim->point_ms);
        uint64_t some_ms = day_draw(oldest_ms, claim->point_ms);
        restore(&source,
                (struct admin_history_moment){.kind = ADMIN_MOMENT_POINT, .point = claim->point});
        restore(&source,
                (struct admin_history_moment){.kind = ADMIN_MOMENT_TIME, .time_ms = oldest_ms});
        restore(&source,
                (struct admin_history_moment){.kind = ADMIN_MOMENT_TIME, .time_ms = some_ms});
    } else {
        day_breach("a restore fails: %s", admin_history_reader_failure(source.reader));
    }
    admin_history_reader_free(source.reader);
}

/* ---- The standby ---- */

static bool is_promotable(void)
{
    return admin_loader_promotion(day.world->loader) == ADMIN_PROMOTION_POSSIBLE;
}

static uint64_t standby_digest(void)
{
    struct store_batch *dump = store_batch_new(base_allocator_system());
    struct base_bytes key, value;
    uint64_t digest = 0;
    world_settle(day.world);
    for (uint32_t group = 1; group < day.world->map.group_count; group++)
        dump_add(dump, trio_kv(day.world->trio, 1), group);
    for (size_t cursor = 0; store_batch_next(dump, &cursor, &key, &value);) {
        const struct move_row row = dump_row(value);
        digest += row.is_head || base_key_is_page(key) ? 0 : day_digest(key, row.value);
    }
    store_batch_free(dump);
    return digest;
}

/* The claim must hold without the archive. A pause has the conditions of a promotion, and lets the day go on. */
void claims_demand_standby(bool opens)
{
    struct world *world = day.world;
    if (!is_promotable())
        return;
    if (admin_loader_take(world->loader) != ADMIN_LOADER_OK ||
        admin_loader_check_clocks(world->loader, world->standby->position.clock) !=
            ADMIN_LOADER_OK ||
        (opens ? admin_loader_open : admin_loader_pause)(world->loader) != ADMIN_LOADER_OK) {
        day_breach("a promotion fails: %s", admin_loader_failure(world->loader));
        return;
    }
    day_counts.promotions++;
    if (standby_digest() != truth_of(0, world->standby->position.checksum)->digest)
        day_breach("the promoted standby has wrong keys");
    if (!opens)
        world_mark(world);
}

/* A switch delivers what its dry run promises, and a standby that cannot reach the point keeps what it has. */
void claims_demand_switch(void)
{
    struct world *world = day.world;
    const struct admin_history_head last = rig.state->head;
    world_restart_loader(world);
    TORC_ASSERT(admin_loader_look(world->loader) == ADMIN_LOADER_OK);
    bool was_promotable = is_promotable();
    bool is_promised =
        admin_loader_rehearse(world->loader, &world->input, &last) == ADMIN_LOADER_OK;
    enum admin_loader_status status = admin_loader_take(world->loader);
    while (status == ADMIN_LOADER_OK &&
           !(world->standby->is_whole && admin_standby_covers(world->standby, &last)))
        status = admin_loader_step(world->loader, &world->input, last.number);
    if (status != ADMIN_LOADER_OK && (is_promised || (was_promotable && !is_promotable())))
        day_breach("a switch fails after its checks: %s", admin_loader_failure(world->loader));
    if (status == ADMIN_LOADER_OK && standby_digest() != day.truths[day.truth_count - 1].digest)
        day_breach("a switch loses writes");
    day_counts.switches += status == ADMIN_LOADER_OK;
}

bool claims_reach(uint64_t number)
{
    const Torc__Wire__ToolReport *claim = claim_read();
    return claim != NULL && claim->point >= number && is_promotable() &&
           day.world->standby->position.target.number >= number;
}
