#include "admin/services/record/images.h"

#include <stdlib.h>

#include "lib/base/assert.h"

enum {
    BURSTS_PER_ROUND = 16,
    /* A round is also due when the changes have so many times the size of the data. So a restore reads a bounded
     * multiple of the data, and images add at most half to the reads of the changes. */
    CHANGES_PER_ROUND = 2,
    /* A node frees no deleted keys while a view is older than 5 s. A shorter burst needs no rest. */
    SHORT_BURST_US = 3000000,
};

void recorder_images_fini(struct recorder_images *images)
{
    recorder_burst_free(images->burst, false /* discards */);
}

void recorder_images_check(const struct recorder_images *images, uint64_t newest)
{
    TORC_ASSERT(images->owed_ms <= images->context->config.round_ms);
    TORC_ASSERT(images->point <= newest);
    if (images->burst == NULL) {
        TORC_ASSERT(!images->has_read);
        return;
    }
    TORC_ASSERT(images->point > 0);
    TORC_ASSERT(!images->context->config.is_for_switch);
}

void recorder_images_read(struct recorder_images *images)
{
    struct recorder_context *context = images->context;
    if (images->burst == NULL || images->has_read || !recorder_burst_read(images->burst))
        return;
    const char *failure = recorder_burst_failure(images->burst)->text;
    uint64_t rest_us = context->config.sizes.rest_ms * 1000;
    bool is_new_failure = strcmp(failure, images->failure.text) != 0 && failure[0] != '\0';
    images->has_read = true;
    /* One failure is mostly a node that has restarted, and the next try will do. */
    if (context->client.now_us - images->began_us > base_earlier(SHORT_BURST_US, rest_us) ||
        (failure[0] != '\0' && images->failure.text[0] != '\0'))
        images->rest_until_us = context->client.now_us + rest_us;
    if (is_new_failure)
        recorder_note(context, "history_images_failed", true, "some images will be read again: %s",
                      failure);
    images->failure = *recorder_burst_failure(images->burst);
}

static void debt_add(struct recorder_images *images, const struct admin_history_state *before,
                     uint64_t time_ms, uint64_t changes_size)
{
    const struct admin_recorder_config *config = &images->context->config;
    uint64_t size = before->head.images_size > config->sizes.round_size ? before->head.images_size
                                                                        : config->sizes.round_size;
    uint64_t round_kib = CHANGES_PER_ROUND * size / 1024 + 1;
    uint64_t owed_ms = images->owed_ms + (time_ms - before->head.time_ms) +
                       base_earlier(changes_size / 1024, round_kib) * config->round_ms / round_kib;
    images->owed_ms = before->head.number == 0 ? 0 : base_earlier(owed_ms, config->round_ms);
}

void recorder_images_list(struct recorder_images *images, const struct cut_snapshot *snapshot,
                          const struct admin_history_state *before,
                          struct admin_history_state *after, uint64_t changes_size)
{
    TORC_ASSERT(images->burst != NULL || !images->has_read);
    struct recorder_context *context = images->context;
    const struct admin_history_image empty = {.point = after->head.number};
    uint64_t count = images->burst == NULL ? 0 : recorder_burst_list(images->burst, after);
    if (images->has_read) {
        recorder_burst_free(images->burst, true /* discards */);
        images->burst = NULL;
        images->has_read = false;
    }
    for (uint32_t vnode = 0; vnode < after->vnode_count; vnode++) {
        const struct admin_history_vnode *state = &after->vnodes[vnode];
        if (!admin_history_vnode_is_complete(state) && state->key_rows + state->page_rows == 0 &&
            !snapshot->vnodes[vnode].has_mismatch)
            admin_history_state_set_image(after, vnode, &empty,
                                          &(struct admin_history_objects){.at = NULL});
    }
    context->status.images += count;
    debt_add(images, before, after->head.time_ms, changes_size);
    images->owed_ms -=
        base_earlier(images->owed_ms, count * context->config.round_ms / after->vnode_count);
}

static int ages_compare(const void *first, const void *second)
{
    uint64_t a = *(const uint64_t *)first, b = *(const uint64_t *)second;
    return (a > b) - (a < b);
}

/* Chooses the `count` vnodes with the oldest images. */
static void oldest_choose(const struct admin_history_state *state, uint64_t count, bool *wanted)
{
    TORC_ASSERT(count <= state->vnode_count);
    size_t size = state->vnode_count * sizeof(uint64_t);
    uint64_t *ages = base_alloc(state->allocator, size);
    for (uint32_t vnode = 0; vnode < state->vnode_count; vnode++)
        ages[vnode] = state->vnodes[vnode].image.point * state->vnode_count + vnode;
    qsort(ages, state->vnode_count, sizeof(*ages), ages_compare);
    for (uint64_t i = 0; i < count; i++)
        wanted[ages[i] % state->vnode_count] = true;
    base_free(state->allocator, ages, size);
}

void recorder_images_plan(struct recorder_images *images, struct cut_snapshot *snapshot,
                          const struct admin_history_state *state)
{
    struct recorder_context *context = images->context;
    uint64_t round_ms = context->config.round_ms;
    uint64_t due_count = images->owed_ms * state->vnode_count / round_ms;
    bool is_urgent = state->head.vnodes_missing > 0 || images->damage->harmed_count > 0;
    TORC_ASSERT(state->head.number > images->point);
    /* Images from before a gap are of no use for it, and no point is complete until it has its own. */
    if (images->burst != NULL && state->head.last_gap > images->point)
        recorder_burst_cut_short(images->burst);
    /* While each point has a gap, every image would be outdated before a point lists it. So bursts then rest too. */
    if (state->head.last_gap == state->head.number && images->last_gap + 1 == state->head.number &&
        images->last_gap != 0 && context->client.now_us >= images->rest_until_us)
        images->rest_until_us = images->began_us + context->config.sizes.rest_ms * 1000;
    images->last_gap = state->head.last_gap;
    if (images->burst != NULL || context->config.is_for_switch || snapshot->views.count == 0 ||
        context->client.now_us < images->rest_until_us ||
        (!is_urgent && (due_count == 0 || images->owed_ms < round_ms / BURSTS_PER_ROUND)))
        return;
    bool *wanted = base_alloc_zero(context->allocator, state->vnode_count);
    TORC_ASSERT(snapshot->views.cut == state->head.cut);
    if (!is_urgent)
        oldest_choose(state, due_count, wanted);
    /* The changes of a point go on top of its images. After a mismatch they may be wrong, so that vnode waits. */
    for (uint32_t vnode = 0; vnode < state->vnode_count; vnode++)
        wanted[vnode] |= (!admin_history_vnode_is_complete(&state->vnodes[vnode]) ||
                          recorder_damage_harms(images->damage, state, vnode)) &&
                         !snapshot->vnodes[vnode].has_mismatch;
    images->point = state->head.number;
    images->began_us = snapshot->views.taken_us;
    images->burst = recorder_burst_new(context, snapshot, images->point, wanted);
    base_free(context->allocator, wanted, state->vnode_count);
}
