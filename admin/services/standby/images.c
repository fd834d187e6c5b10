/*
 * Takes the standby to a complete point when changes alone cannot: at the beginning, after a gap, and when the changes
 * are no longer in the archive. These rows go straight to the shards, since they may be all the data.
 */
#include <stdio.h>

#include "admin/services/standby/loader_int.h"
#include "lib/base/deadline.h"

struct plan {
    struct admin_loader *loader;
    const struct admin_loader_input *input;
    bool *needs_image; /* For each vnode. */
    uint64_t *firsts;  /* For each vnode: it needs the changes from this point on. */
    uint64_t first;    /* The lowest of these. */
    uint64_t point;    /* Its changes are being read. */
};

/* ---- The target ---- */

/* An unfinished target keeps the images that were loaded for it. */
static bool target_choose(struct admin_loader *loader, const struct admin_loader_input *input,
                          bool continues, const struct admin_history_span *span,
                          uint64_t *ret_target)
{
    struct admin_standby *standby = &loader->standby;
    uint64_t present = continues ? standby->position.target.number : 0;
    struct admin_history_head head;
    *ret_target = present;
    if (continues && !standby->is_whole && loader->miscounted_group == 0 &&
        present >= span->kept.oldest && loader->state.head.number == present &&
        loader->state.head.vnodes_missing == 0 && loader->unreachable != present)
        return true;
    if (admin_history_read_head(input->reader, span->newest, &head) != TORC_OK)
        return loader_fail_reading(loader, input);
    if (!loader_admits(loader, input, &head))
        return false;
    /* An older copy of the archive must not take the standby back. If a recorder continues that copy, its points
     * are later, but the last complete point stays the old one until the new images are stored. */
    bool is_same_source = memcmp(head.cluster, standby->position.source.bytes, WIRE_ID_SIZE) == 0;
    uint64_t earliest_ms = !continues && is_same_source ? standby->position.target.time_ms : 0;
    bool goes_back = standby->is_whole && head.last_complete_ms < earliest_ms;
    if (head.time_ms < earliest_ms)
        return ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, ARCHIVE_TOO_OLD);
    *ret_target = head.last_complete;
    if ((head.last_complete > present && !goes_back) ||
        (present != 0 && head.last_complete == present && !standby->is_whole))
        return true;
    standby->images_awaited = head.vnodes_missing;
    loader->awaited_at = span->newest;
    return admin_fail_with(&loader->failure, ADMIN_LOADER_IDLE,
                           "the recorder has still to store the images of %u vnodes",
                           head.vnodes_missing);
}

/* The state in memory does not show whether the archive has begun again since, so the present target is read anew. */
static bool target_read(struct admin_loader *loader, const struct admin_loader_input *input,
                        uint64_t target, bool *continues)
{
    admin_history_state_fini(&loader->state);
    if (*continues && !loader_find_target(loader, input, continues))
        return false;
    if (!*continues)
        admin_history_state_fini(&loader->state);
    if (admin_history_read_state(input->reader, target, &loader->state) != TORC_OK)
        return loader_fail_reading(loader, input);
    return loader_admits(loader, input, &loader->state.head);
}

/* ---- The plan ---- */

/* The reader gives images in this order. */
static bool is_before(const struct admin_history_image *a, const struct admin_history_image *b)
{
    if (a->point != b->point)
        return a->point < b->point;
    return a->stream != b->stream ? a->stream < b->stream : a->offset < b->offset;
}

static bool is_loaded(const struct admin_history_state *state, const struct loader_shard *shard,
                      const struct admin_history_image *image)
{
    return shard->last_image != 0 && image->size > 0 &&
           !is_before(&state->vnodes[shard->last_image - 1].image, image);
}

/* `floor`: the changes of earlier points cannot be read. Returns the earliest base. */
static struct admin_standby_point bases_choose(struct admin_loader *loader, bool continues,
                                               uint64_t floor)
{
    const struct admin_history_state *state = &loader->state;
    struct admin_standby_point earliest = {UINT64_MAX, 0};
    for (size_t at = 0; at < admin_feeder_shard_count(loader->feeder); at++) {
        struct loader_shard *shard = &loader->shards[at];
        if (!continues || (shard->base.number != 0 && shard->base.number + 1 < floor))
            *shard = (struct loader_shard){0};
        if (shard->checksum != state->checksum || shard->last_image > state->vnode_count)
            shard->last_image = 0;
        earliest = shard->base.number < earliest.number ? shard->base : earliest;
    }
    return earliest;
}

static void vnodes_plan(struct plan *plan)
{
    struct admin_loader *loader = plan->loader;
    const struct admin_history_state *state = &loader->state;
    plan->first = UINT64_MAX;
    for (uint32_t vnode = 0; vnode < state->vnode_count; vnode++) {
        const struct loader_shard *shard =
            &loader->shards[admin_feeder_shard_of(loader->feeder, vnode)];
        const struct admin_history_vnode *stored = &state->vnodes[vnode];
        bool goes_on = shard->base.number != 0 && stored->gap <= shard->base.number;
        plan->firsts[vnode] = goes_on ? shard->base.number + 1 : stored->image.point;
        plan->needs_image[vnode] = !goes_on && !is_loaded(state, shard, &stored->image);
        plan->first = base_earlier(plan->first, plan->firsts[vnode]);
        loader->standby.images_total += plan->needs_image[vnode] && stored->image.size > 0;
    }
}

/* ---- Loading ---- */

static bool row_add(void *context, uint32_t vnode, const struct move_row *row)
{
    const struct plan *plan = context;
    return loader_add(plan->loader, vnode,
                      &(struct shard_load_item){.kind = SHARD_LOAD_ROW, .row = *row});
}

/* The shard notes the image, so a loader that is started again does not begin anew. */
static bool on_image_end(void *context, uint32_t vnode)
{
    struct admin_loader *loader = ((struct plan *)context)->loader;
    size_t at = admin_feeder_shard_of(loader->feeder, vnode);
    const struct admin_history_image *image = &loader->state.vnodes[vnode].image;
    if (image->size == 0)
        return true;
    loader->shards[at].last_image = vnode + 1;
    loader->standby.images_done++;
    return loader_note(loader, at) && loader_breathe(loader);
}

static bool on_point(void *context, const struct admin_history_point *point)
{
    struct plan *plan = context;
    plan->point = point->head.number;
    return loader_breathe(plan->loader);
}

static bool on_changed_row(void *context, uint32_t vnode, const struct move_row *row)
{
    struct plan *plan = context;
    return plan->point < plan->firsts[vnode] || row_add(plan, vnode, row);
}

static bool was_read(struct plan *plan, enum torc_status status)
{
    if (admin_history_is_damage(status)) {
        plan->loader->unreachable = plan->loader->state.head.number;
        plan->loader->culprit = admin_history_reader_culprit(plan->input->reader);
    }
    return status == TORC_OK || loader_fail_reading(plan->loader, plan->input);
}

/* Without `row`, it only checks that the points are there. */
static bool changes_read(struct plan *plan, bool (*row)(void *, uint32_t, const struct move_row *))
{
    uint64_t last = plan->loader->state.head.number;
    const struct admin_history_visitor visitor = {.begin = on_point, .row = row, .context = plan};
    return plan->first > last ||
           was_read(plan,
                    admin_history_read_changes(plan->input->reader, plan->first, last, &visitor));
}

static bool plan_load(struct plan *plan, const struct admin_position *position)
{
    struct admin_loader *loader = plan->loader;
    const struct admin_history_state *state = &loader->state;
    const struct admin_history_visitor visitor = {
        .row = row_add, .image_end = on_image_end, .context = plan};
    bool goes_on = loader_begin(loader, ADMIN_STANDBY_REBUILDS, position);
    for (uint32_t vnode = 0; goes_on && vnode < state->vnode_count; vnode++)
        goes_on = !plan->needs_image[vnode] ||
                  loader_add(loader, vnode,
                             &(struct shard_load_item){.kind = SHARD_LOAD_EMPTY, .vnode = vnode});
    goes_on = goes_on &&
              was_read(plan, admin_history_read_images(plan->input->reader, state,
                                                       plan->needs_image, &visitor)) &&
              changes_read(plan, on_changed_row);
    for (uint32_t vnode = 0; goes_on && vnode < state->vnode_count; vnode++)
        goes_on = loader_add(loader, vnode,
                             &(struct shard_load_item){.kind = SHARD_LOAD_COUNT,
                                                       .vnode = vnode,
                                                       .rows = state->vnodes[vnode].rows});
    loader->has_counted = goes_on;
    return goes_on && loader_end(loader);
}

/* ---- Checking ---- */

static bool row_skip(void *context, uint32_t, const struct move_row *)
{
    return loader_breathe(((struct plan *)context)->loader);
}

/* Whether the plan reads the object of rows that an earlier try could not. */
static bool needs_culprit(const struct plan *plan)
{
    const struct admin_history_state *state = &plan->loader->state;
    const struct admin_history_object *culprit = &plan->loader->culprit;
    for (uint32_t vnode = 0; culprit->size > 0 && vnode < state->vnode_count; vnode++) {
        size_t first,
            count = admin_history_image_objects(state, &state->vnodes[vnode].image, &first);
        for (size_t i = 0; plan->needs_image[vnode] && i < count; i++) {
            if (state->objects.at[first + i].cut == culprit->cut &&
                state->objects.at[first + i].checksum == culprit->checksum)
                return true;
        }
    }
    return false;
}

/* A standby that has something to lose reads every byte of the plan before it empties a vnode. The last damaged image
 * comes first, so that a standby that waits for its repair does not fetch all the others in each try. */
static bool plan_check(struct plan *plan)
{
    struct admin_loader *loader = plan->loader;
    struct admin_history_reader *reader = plan->input->reader;
    const struct admin_history_visitor visitor = {.row = row_skip, .context = plan};
    bool reads_all = loader->rehearses || loader->standby.is_whole ||
                     (loader->standby.is_blank && plan->input->has_own_keys);
    return (!needs_culprit(plan) ||
            was_read(plan, admin_history_read_object(reader, &loader->culprit))) &&
           was_read(plan, admin_history_find_images(reader, &loader->state, plan->needs_image)) &&
           changes_read(plan, reads_all ? row_skip : NULL) &&
           (!reads_all || was_read(plan, admin_history_read_images(reader, &loader->state,
                                                                   plan->needs_image, &visitor)));
}

static bool plan_run(struct plan *plan, bool continues, uint64_t floor)
{
    struct admin_loader *loader = plan->loader;
    struct admin_position position;
    uint64_t origin = continues ? loader->standby.position.origin : loader->state.checksum;
    struct admin_standby_point base = bases_choose(loader, continues, floor);
    loader->is_loading = true; /* loader->shards is no longer what the shards have stored. */
    vnodes_plan(plan);
    if (!plan_check(plan))
        return false;
    if (loader->rehearses)
        return true;
    if (!loader_aim(loader, plan->input, origin, &position))
        return false;
    position.base = base;
    return plan_load(plan, &position);
}

bool loader_load_images(struct admin_loader *loader, const struct admin_loader_input *input,
                        bool continues, uint64_t unreadable)
{
    const struct base_allocator *allocator = loader->config.allocator;
    struct admin_history_state *state = &loader->state;
    struct admin_history_span span;
    uint64_t target;
    const struct admin_text damage = admin_text("%s", admin_history_reader_failure(input->reader));
    if (admin_history_read_span(input->reader, &span) != TORC_OK)
        return loader_fail_reading(loader, input);
    if (span.newest == 0)
        return admin_fail_with(&loader->failure, ADMIN_LOADER_IDLE, "the archive has no point");
    bool is_chosen = target_choose(loader, input, continues, &span, &target) &&
                     target_read(loader, input, target, &continues);
    if (unreadable != 0 && (is_chosen ? state->head.oldest_image <= unreadable
                                      : loader->failure.kind == ADMIN_LOADER_IDLE))
        return ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, AWAITS_REPAIR,
                                  damage.text);
    if (!is_chosen)
        return false;
    size_t count = state->vnode_count;
    struct plan plan = {.loader = loader,
                        .input = input,
                        .needs_image = base_alloc(allocator, count * sizeof(bool)),
                        .firsts = base_alloc(allocator, count * sizeof(uint64_t))};
    bool is_reached = plan_run(&plan, continues,
                               unreadable >= span.kept.floor ? unreadable + 1 : span.kept.floor);
    base_free(allocator, plan.needs_image, count * sizeof(bool));
    base_free(allocator, plan.firsts, count * sizeof(uint64_t));
    return is_reached;
}
