/* Chooses how the standby gets to its next point: from a spool, by changes, or with images. */
#include "admin/services/standby/loader_int.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"

/* Polling asks only for the next point, since S3 charges far more for a listing. But that point may be lost, or the
 * archive may have begun again. */
enum { LIST_INTERVAL_MS = 10000 };

/* A number alone says nothing, since an archive that has begun again counts from the start. But its points have
 * a later time, or at least a later clock of the shards if the wall clock was wrong. */
bool admin_standby_covers(const struct admin_standby *standby,
                          const struct admin_history_head *point)
{
    const struct admin_position *position = &standby->position;
    return point == NULL ||
           (position->target.number >= point->number &&
            position->target.time_ms >= point->time_ms && position->clock >= point->clock);
}

static bool newest_find(struct admin_loader *loader, const struct admin_loader_input *input,
                        uint64_t last)
{
    uint64_t now_ms = loader->config.now_ms(loader->config.context);
    uint64_t *newest = &loader->standby.newest;
    struct admin_history_span span;
    bool is_surely_later = last != UINT64_MAX && last > *newest;
    if (now_ms < loader->list_at_ms && !is_surely_later)
        return admin_history_poll_newest(input->reader, *newest, newest) == TORC_OK ||
               loader_fail_reading(loader, input);
    if (admin_history_read_span(input->reader, &span) != TORC_OK)
        return loader_fail_reading(loader, input);
    if (span.newest < *newest)
        admin_history_state_fini(&loader->state);
    *newest = span.newest;
    loader->list_at_ms = now_ms + LIST_INTERVAL_MS;
    return true;
}

static bool step(struct admin_loader *loader, const struct admin_loader_input *input, uint64_t last)
{
    const struct admin_standby *standby = &loader->standby;
    const struct admin_position *position = &standby->position;
    bool has_base = position->base.number != 0, continues;
    uint64_t unreadable = 0;
    if (!standby->is_whole && has_base && loader_finish_spool(loader, input))
        return true;
    if (loader->failure.kind != ADMIN_LOADER_OK)
        return false;
    if (input->reader == NULL)
        return ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, NEEDS_ARCHIVE);
    if (!newest_find(loader, input, last) || !loader_find_target(loader, input, &continues))
        return false;
    last = base_earlier(last, standby->newest);
    if (standby->newest == 0 || (continues && standby->is_whole && last <= position->target.number))
        return admin_fail_with(&loader->failure, ADMIN_LOADER_IDLE,
                               "the archive has no later point");
    if (standby->images_awaited != 0 && loader->awaited_at == standby->newest)
        return admin_fail_with(&loader->failure, ADMIN_LOADER_IDLE,
                               "the recorder has still to store images");
    loader->standby.images_awaited = 0;
    if (continues && has_base && loader_load_changes(loader, input, last, &unreadable))
        return true;
    return loader->failure.kind == ADMIN_LOADER_OK &&
           loader_load_images(loader, input, continues, unreadable);
}

enum admin_loader_status admin_loader_step(struct admin_loader *loader,
                                           const struct admin_loader_input *input, uint64_t last)
{
    struct admin_standby *standby = &loader->standby;
    TORC_ASSERT(loader->version != 0);
    loader->failure.kind = ADMIN_LOADER_OK;
    loader->is_loading = false;
    bool is_reached = step(loader, input, last);
    TORC_ASSERT(is_reached == (loader->failure.kind == ADMIN_LOADER_OK));
    TORC_ASSERT(!is_reached || standby->is_whole);
    standby->images_total = standby->images_done = 0;
    if (!is_reached && loader->is_loading)
        loader_abandon(loader);
    return loader->failure.kind;
}

/* ---- A dry run ---- */

static bool row_skip(void *loader, uint32_t, const struct move_row *)
{
    return loader_breathe(loader);
}

static bool rehearse(struct admin_loader *loader, const struct admin_loader_input *input,
                     const struct admin_history_head *point)
{
    const struct admin_position *position = &loader->standby.position;
    const struct admin_history_visitor visitor = {.row = row_skip, .context = loader};
    uint64_t base = position->base.number, unreadable = 0;
    struct admin_history_head head;
    bool continues, is_covered = admin_standby_covers(&loader->standby, point);
    if (is_covered &&
        (loader->standby.is_whole || (base != 0 && loader_finish_spool(loader, input))))
        return true;
    if (input->reader == NULL)
        return ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, NEEDS_ARCHIVE);
    uint64_t last = is_covered ? position->target.number : point->number;
    if (!newest_find(loader, input, last) || !loader_find_target(loader, input, &continues))
        return false;
    if (admin_history_read_head(input->reader, last, &head) != TORC_OK)
        return loader_fail_reading(loader, input);
    if (!loader_admits(loader, input, &head))
        return false;
    if (continues && base != 0 && base < last && head.last_gap <= base) {
        enum torc_status status =
            admin_history_read_changes(input->reader, base + 1, last, &visitor);
        if (!admin_history_is_damage(status))
            return status == TORC_OK || loader_fail_reading(loader, input);
        unreadable = admin_history_reader_culprit(input->reader).point;
    }
    return loader_load_images(loader, input, continues, unreadable) &&
           (head.vnodes_missing == 0 || admin_fail_with(&loader->failure, ADMIN_LOADER_IDLE,
                                                        "the recorder has still to store images"));
}

enum admin_loader_status admin_loader_rehearse(struct admin_loader *loader,
                                               const struct admin_loader_input *input,
                                               const struct admin_history_head *last)
{
    TORC_ASSERT(loader->feeder != NULL);
    loader->failure.kind = ADMIN_LOADER_OK;
    loader->rehearses = true;
    bool is_reachable = rehearse(loader, input, last);
    TORC_ASSERT(is_reachable == (loader->failure.kind == ADMIN_LOADER_OK));
    loader->rehearses = false;
    loader->standby.images_total = 0;
    loader_abandon(loader); /* The plan has changed loader->shards. */
    return loader->failure.kind;
}
