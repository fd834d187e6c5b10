#include "admin/data/history/extract/salvage.h"

#include "admin/cli/report.h"
#include "admin/data/history/check/finding.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/key.h"

enum {
    /* Finding the vnodes that lost points have changed takes hundreds of requests, so it is done only so often. */
    NARROWED_MAX = 16,
};

void admin_history_losses_add_key(struct admin_history_losses *losses, struct base_bytes key,
                                  const char *reason)
{
    struct admin_text loss;
    const struct base_key read = base_key_read(key);
    if (read.kind == BASE_KEY_PAGE || read.kind == BASE_KEY_TABLE || read.kind == BASE_KEY_FLUSH)
        return;
    if (read.kind == BASE_KEY_CODE)
        loss = admin_text("a script, or the functions, %s", reason);
    else
        loss = admin_text("the key %s in database %u %s", admin_quoted(read.name, 256).text,
                          read.database, reason);
    losses->keys++;
    losses->tell(losses->context, loss.text);
}

static struct admin_history_object culprit_tell(struct admin_history_salvage *salvage)
{
    salvage->losses->objects++;
    salvage->losses->tell(salvage->losses->context, admin_history_reader_failure(salvage->reader));
    return admin_history_reader_culprit(salvage->reader);
}

static void vnode_doubt(struct admin_salvaged_vnode *vnode, uint64_t last_unknown)
{
    vnode->lacks_rows = true;
    if (vnode->certain_from <= last_unknown)
        vnode->certain_from = last_unknown + 1;
}

/* ---- The state ---- */

/* The state stays empty if no kept point up to `number` has a readable one. */
static enum torc_status state_seek(struct admin_history_salvage *salvage, uint64_t number,
                                   struct admin_history_state *state)
{
    while (number >= salvage->span.kept.oldest) {
        enum torc_status status = admin_history_read_state(salvage->reader, number, state);
        if (!admin_history_is_damage(status))
            return status;
        admin_history_state_fini(state);
        number = admin_history_reader_culprit(salvage->reader).point - 1;
    }
    return TORC_OK;
}

enum torc_status admin_history_salvage_state(struct admin_history_salvage *salvage,
                                             const struct admin_history_head *head,
                                             struct admin_history_state *state)
{
    TORC_ASSERT(salvage->vnodes == NULL);
    TORC_ASSERT(salvage->span.kept.oldest > 0);
    enum torc_status status = state_seek(salvage, head->number, state);
    if (status != TORC_OK)
        return status;
    if (state->head.number == 0 || state->head.vnode_bits != head->vnode_bits) {
        admin_history_state_fini(state);
        admin_history_state_begin(state, head->vnode_bits);
    }
    salvage->state_number = state->head.number;
    salvage->vnode_count = state->vnode_count;
    salvage->vnodes =
        base_alloc_zero(base_allocator_system(), state->vnode_count * sizeof(*salvage->vnodes));
    state->head = *head;
    for (size_t i = 0; i < state->vnode_count; i++) {
        salvage->vnodes[i].image = state->vnodes[i].image.point;
        if (head->last_gap > salvage->state_number ||
            !admin_history_vnode_is_complete(&state->vnodes[i]))
            vnode_doubt(&salvage->vnodes[i], head->last_gap);
    }
    salvage->losses->has_old_users = salvage->state_number != head->number;
    if (salvage->losses->has_old_users)
        salvage->losses->tell(salvage->losses->context,
                              salvage->state_number == 0
                                  ? "the users and the settings are lost"
                                  : "the users and the settings are those from before the damage");
    return TORC_OK;
}

void admin_history_salvage_fini(struct admin_history_salvage *salvage)
{
    base_free(base_allocator_system(), salvage->vnodes,
              salvage->vnode_count * sizeof(*salvage->vnodes));
}

/* ---- Images ---- */

struct walk {
    struct admin_history_salvage *salvage;
    const struct admin_history_state *state;
    const struct admin_history_visitor *visitor;
    bool *is_unread;                  /* For each vnode's image. */
    uint64_t number;                  /* The point whose changes come. UINT64_MAX: images come. */
    struct admin_history_state older; /* It has the images before a lost one. */
    unsigned narrowed_count;
};

static bool row_take(void *context, uint32_t vnode, const struct move_row *row)
{
    const struct walk *walk = context;
    return vnode >= walk->state->vnode_count || walk->number < walk->salvage->vnodes[vnode].image ||
           walk->visitor->row(walk->visitor->context, vnode, row);
}

static bool image_end(void *context, uint32_t vnode)
{
    ((struct walk *)context)->is_unread[vnode] = false;
    return true;
}

static bool older_image_end(void *context, uint32_t vnode)
{
    struct admin_salvaged_vnode *salvaged = &((struct walk *)context)->salvage->vnodes[vnode];
    salvaged->lacks_rows = salvaged->certain_from != 0;
    return true;
}

/* Gives up the images that need the culprit. Without a gap in between, the image before and its changes do as well. */
static enum torc_status images_replace(struct walk *walk, struct admin_history_object culprit)
{
    struct admin_history_salvage *salvage = walk->salvage;
    const struct admin_history_state *state = walk->state, *older = &walk->older;
    const struct admin_history_visitor visitor = {
        .row = row_take, .image_end = older_image_end, .context = walk};
    bool has_older =
        culprit.point > salvage->span.kept.floor &&
        admin_history_read_state(salvage->reader, culprit.point - 1, &walk->older) == TORC_OK &&
        older->vnode_count == state->vnode_count;
    bool *wanted = base_alloc_zero(base_allocator_system(), state->vnode_count);
    for (size_t i = 0; i < state->vnode_count; i++) {
        if (!walk->is_unread[i] || !admin_history_image_needs(&state->vnodes[i].image, &culprit))
            continue;
        walk->is_unread[i] = false;
        salvage->vnodes[i].lacks_rows = true;
        wanted[i] = has_older && older->vnodes[i].image.point >= state->vnodes[i].gap &&
                    older->vnodes[i].image.point >= salvage->span.kept.floor;
        if (wanted[i])
            salvage->vnodes[i].image = older->vnodes[i].image.point;
    }
    enum torc_status status =
        has_older ? admin_history_read_images(salvage->reader, older, wanted, &visitor) : TORC_OK;
    base_free(base_allocator_system(), wanted, state->vnode_count);
    return admin_history_is_damage(status) ? TORC_OK : status;
}

static enum torc_status images_read(struct walk *walk)
{
    const struct admin_history_visitor visitor = {
        .row = row_take, .image_end = image_end, .context = walk};
    for (;;) {
        enum torc_status status = admin_history_read_images(walk->salvage->reader, walk->state,
                                                            walk->is_unread, &visitor);
        if (!admin_history_is_damage(status))
            return status;
        status = images_replace(walk, culprit_tell(walk->salvage));
        if (status != TORC_OK)
            return status;
    }
}

/* ---- Changes ---- */

static bool point_begin(void *context, const struct admin_history_point *point)
{
    struct walk *walk = context;
    walk->number = point->head.number;
    return walk->visitor->begin(walk->visitor->context, point);
}

static bool is_empty(void *, uint64_t, const struct admin_history_summary *summary)
{
    return summary != NULL && summary->changes_size == 0;
}

/* A row's version is part of the checksums, so no later write can bring them back. */
static bool is_unchanged(const struct admin_history_vnode *a, const struct admin_history_vnode *b)
{
    return a->shard == b->shard && a->epoch == b->epoch && a->rows == b->rows &&
           a->key_hash == b->key_hash && a->page_hash == b->page_hash;
}

/* Gets the states just before and soon after the lost points. The checksums lack a commit that a shard has not applied,
 * but each point repeats such a change. So the state after them must be that of a later point. */
static bool states_read(struct walk *walk, uint64_t first, uint64_t last,
                        struct admin_history_state *before, struct admin_history_state *after)
{
    struct admin_history_reader *reader = walk->salvage->reader;
    uint64_t target = walk->state->head.number;
    uint64_t whole = last - last % ADMIN_HISTORY_WHOLE_EVERY + ADMIN_HISTORY_WHOLE_EVERY;
    return first > 1 && last < target && walk->narrowed_count++ < NARROWED_MAX &&
           admin_history_read_state(reader, first - 1, before) == TORC_OK &&
           (admin_history_read_state(reader, last + 1, after) == TORC_OK ||
            admin_history_read_state(reader, base_earlier(whole, target), after) == TORC_OK) &&
           before->vnode_count == walk->state->vnode_count &&
           after->vnode_count == walk->state->vnode_count;
}

/* Doubts the vnodes that these points may have changed since their images. */
static void changes_lose(struct walk *walk, uint64_t first, uint64_t last)
{
    struct admin_history_salvage *salvage = walk->salvage;
    struct admin_history_state before, after;
    if (admin_history_read_summaries(salvage->reader, &salvage->span, first, last, is_empty,
                                     NULL) == TORC_OK)
        return;
    admin_history_state_init(&before, base_allocator_system());
    admin_history_state_init(&after, base_allocator_system());
    bool has_states = states_read(walk, first, last, &before, &after);
    for (size_t i = 0; i < salvage->vnode_count; i++) {
        uint64_t image = salvage->vnodes[i].image;
        /* An image from among the lost points may have a key that came and went there. */
        if (image <= last &&
            !(has_states && image < first && is_unchanged(&before.vnodes[i], &after.vnodes[i])))
            vnode_doubt(&salvage->vnodes[i], last);
    }
    admin_history_state_fini(&before);
    admin_history_state_fini(&after);
}

static enum torc_status changes_read(struct walk *walk)
{
    struct admin_history_salvage *salvage = walk->salvage;
    const struct admin_history_visitor visitor = {
        .begin = point_begin, .row = row_take, .context = walk};
    uint64_t target = walk->state->head.number, next = target;
    for (size_t i = 0; i < salvage->vnode_count; i++)
        next = base_earlier(next, salvage->vnodes[i].image);
    next = next != 0 ? next : salvage->span.kept.floor;
    while (next <= target) {
        enum torc_status status =
            admin_history_read_changes(salvage->reader, next, target, &visitor);
        if (!admin_history_is_damage(status) || admin_history_reader_met_foreign(salvage->reader))
            return status;
        uint64_t lost = culprit_tell(salvage).point;
        status = admin_history_read_next(salvage->reader, lost, &next);
        if (status != TORC_OK)
            return status;
        next = next == 0 || next > target ? target + 1 : next;
        changes_lose(walk, lost, next - 1);
    }
    return TORC_OK;
}

static void vnodes_tell(struct admin_history_salvage *salvage)
{
    struct admin_history_losses *losses = salvage->losses;
    struct base_builder text = base_builder_empty(base_allocator_system());
    for (size_t first = 0, end; first < salvage->vnode_count; first = end + 1) {
        for (end = first; end < salvage->vnode_count && salvage->vnodes[end].lacks_rows;)
            end++;
        if (end > first)
            base_builder_format(&text, "%s %zu",
                                text.size == 0 ? "keys may be missing from the vnodes" : ",",
                                first);
        if (end > first + 1)
            base_builder_format(&text, "-%zu", end - 1);
        losses->vnodes += end - first;
    }
    *base_builder_grow(&text, 1) = '\0';
    if (losses->vnodes > 0)
        losses->tell(losses->context, (const char *)text.data);
    if (losses->vnodes == salvage->vnode_count)
        losses->tell(losses->context, "no vnode is whole, so a SWAPDB may be lost too");
    base_builder_fini(&text);
}

enum torc_status admin_history_salvage_rows(struct admin_history_salvage *salvage,
                                            const struct admin_history_state *state,
                                            const struct admin_history_visitor *visitor)
{
    TORC_ASSERT(salvage->vnode_count == state->vnode_count);
    struct walk walk = {.salvage = salvage,
                        .state = state,
                        .visitor = visitor,
                        .is_unread = base_alloc(base_allocator_system(), state->vnode_count),
                        .number = UINT64_MAX};
    memset(walk.is_unread, true, state->vnode_count);
    admin_history_state_init(&walk.older, base_allocator_system());
    enum torc_status status = images_read(&walk);
    admin_history_state_fini(&walk.older);
    if (status == TORC_OK)
        status = changes_read(&walk);
    if (status == TORC_OK)
        vnodes_tell(salvage);
    base_free(base_allocator_system(), walk.is_unread, state->vnode_count);
    return status;
}
