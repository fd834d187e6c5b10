/* Chooses how the standby gets to its next point: from a spool, by changes, or with images. */
#include "admin/services/standby/loader_int.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"

/* Polling asks only for the next point, which an archive that has begun again lacks for a long time. */
enum { LIST_INTERVAL_MS = 30000 };

static bool newest_find(struct admin_loader *loader, const struct admin_loader_input *input)
{
    uint64_t now_ms = loader->config.now_ms(loader->config.context);
    uint64_t *newest = &loader->standby.newest;
    struct admin_history_span span;
    if (*newest != 0 && now_ms - loader->listed_ms < LIST_INTERVAL_MS)
        return admin_history_read_newest(input->reader, *newest, newest) == TORC_OK ||
               loader_fail_reading(loader, input);
    if (admin_history_read_span(input->reader, &span) != TORC_OK)
        return loader_fail_reading(loader, input);
    if (span.newest < *newest)
        admin_history_state_fini(&loader->state);
    *newest = span.newest;
    loader->listed_ms = now_ms;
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
    if (loader->status != ADMIN_LOADER_OK)
        return false;
    if (input->reader == NULL)
        return loader_fail(loader, ADMIN_LOADER_FAILED,
                           "the standby needs the archive to reach a point");
    if (!newest_find(loader, input) || !loader_find_target(loader, input, &continues))
        return false;
    last = base_earlier(last, standby->newest);
    if (standby->newest == 0 || (continues && standby->is_whole && last <= position->target.number))
        return loader_fail(loader, ADMIN_LOADER_IDLE, "the archive has no later point");
    if (standby->images_awaited != 0 && loader->awaited_at == standby->newest)
        return loader_fail(loader, ADMIN_LOADER_IDLE, "the recorder has still to store images");
    loader->standby.images_awaited = 0;
    if (continues && has_base && loader_load_changes(loader, input, last, &unreadable))
        return true;
    return loader->status == ADMIN_LOADER_OK &&
           loader_load_images(loader, input, continues, unreadable);
}

enum admin_loader_status admin_loader_step(struct admin_loader *loader,
                                           const struct admin_loader_input *input, uint64_t last)
{
    struct admin_standby *standby = &loader->standby;
    TORC_ASSERT(loader->version != 0);
    loader->status = ADMIN_LOADER_OK;
    loader->is_loading = false;
    bool is_reached = step(loader, input, last);
    TORC_ASSERT(is_reached == (loader->status == ADMIN_LOADER_OK));
    standby->images_total = standby->images_done = 0;
    if (!is_reached && loader->is_loading)
        loader_abandon(loader);
    return loader->status;
}
