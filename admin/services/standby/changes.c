/* Takes the standby to a later point by changes alone: from the archive into the spool, and from there to the shards. */
#include "admin/services/standby/loader_int.h"
#include "admin/services/standby/spool.h"
#include "lib/base/deadline.h"
#include "lib/base/hash.h"
#include "ring/token.h"

/* A promotion waits for the step that is under way, so a long backlog goes in several. */
enum { STEP_SIZE = 64 << 20, STEP_POINTS_MAX = 2000 };

/* ---- From the spool to the shards ---- */

static bool fail_spool(struct admin_loader *loader, const struct admin_standby_spool *spool)
{
    return ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, STANDBY_SPOOL_FAILS,
                              spool->objects->failure.text);
}

static bool items_load(struct admin_loader *loader, struct base_bytes items)
{
    unsigned bits = loader->config.map->vnode_bits;
    struct shard_load_item item;
    size_t cursor = 0;
    while (shard_load_item_next(items, &cursor, &item)) {
        uint32_t vnode = item.kind == SHARD_LOAD_ROW
                             ? ring_vnode(ring_token(item.row.key, bits), bits)
                             : item.vnode;
        if (vnode >> bits != 0)
            break;
        if (!loader_add(loader, vnode, &item))
            return false;
        items = base_bytes_of(items.data + cursor, items.size - cursor);
        cursor = 0;
    }
    return items.size == 0 ||
           ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, STANDBY_SPOOL_DAMAGED);
}

/* Shards that were further get the older changes again, so they go back to the spool's base. */
static bool spool_load(struct admin_loader *loader, struct admin_standby_spool *spool,
                       const struct admin_position *position)
{
    for (size_t at = 0; at < admin_feeder_shard_count(loader->feeder); at++)
        loader->shards[at] = (struct loader_shard){.base = position->base};
    if (!loader_begin(loader,
                      loader->standby.is_whole ? ADMIN_STANDBY_ADVANCES : ADMIN_STANDBY_MIXED,
                      position))
        return false;
    for (uint64_t part = 0; part <= spool->part_count; part++) {
        struct base_bytes items;
        if (!admin_standby_spool_read(spool, part, &items))
            return fail_spool(loader, spool);
        if (!items_load(loader, items))
            return false;
    }
    return loader_end(loader);
}

/* Reads all parts first, so that a damaged spool gives way to the archive. */
static bool spool_has_target(const struct admin_loader *loader, struct admin_standby_spool *spool,
                             struct admin_position *ret_position)
{
    const struct admin_position *own = &loader->standby.position;
    struct base_bytes items;
    bool fits = admin_standby_spool_open(spool, ret_position) &&
                ret_position->origin == own->origin && ret_position->checksum == own->checksum &&
                ret_position->base.number <= own->base.number;
    for (uint64_t part = 0; fits && part < spool->part_count; part++)
        fits = admin_standby_spool_read(spool, part, &items);
    return fits;
}

bool loader_finish_spool(struct admin_loader *loader, const struct admin_loader_input *input)
{
    struct admin_objects *stores[] = {input->spool, input->earlier_spool};
    bool is_found = false, is_reached = false;
    for (size_t i = 0; i < 2 && !is_found; i++) {
        struct admin_standby_spool spool;
        struct admin_position position;
        admin_standby_spool_init(&spool, loader->config.allocator, stores[i], 0 /* id */);
        is_found = stores[i] != NULL && spool_has_target(loader, &spool, &position);
        is_reached = is_found && (loader->rehearses || spool_load(loader, &spool, &position));
        admin_standby_spool_fini(&spool);
    }
    return is_reached;
}

/* ---- From the archive into the spool ---- */

struct copy {
    struct admin_loader *loader;
    const struct admin_loader_input *input;
    struct admin_standby_spool spool;
    bool *is_changed;      /* For each vnode. */
    uint64_t base, target; /* As the shards have them. */
    uint64_t end;          /* The spool has all changes up to this point, */
    bool has_more;         /* and some of the next one. */
};

static bool on_point(void *context, const struct admin_history_point *point)
{
    struct copy *copy = context;
    struct admin_loader *loader = copy->loader;
    const struct admin_history_head *head = &point->head;
    if (head->last_gap > copy->base || !loader_admits(loader, copy->input, head))
        return false;
    if (head->number == copy->target + 1 && head->previous != loader->standby.position.checksum) {
        admin_history_state_fini(&loader->state); /* So the next step looks for the target again. */
        return ADMIN_TROUBLE_WITH(&loader->failure, ADMIN_LOADER_FAILED, POINT_UNRELATED);
    }
    return loader_breathe(loader);
}

static bool on_row(void *context, uint32_t vnode, const struct move_row *row)
{
    struct copy *copy = context;
    uint64_t part_count = copy->spool.part_count;
    copy->has_more = copy->is_changed[vnode] = true;
    if (!admin_standby_spool_add(&copy->spool,
                                 &(struct shard_load_item){.kind = SHARD_LOAD_ROW, .row = *row}))
        return fail_spool(copy->loader, &copy->spool);
    return part_count == copy->spool.part_count || loader_breathe(copy->loader);
}

static bool on_point_end(void *context, const struct admin_history_point *point)
{
    struct copy *copy = context;
    struct admin_loader *loader = copy->loader;
    size_t step_size = loader->config.step_size != 0 ? loader->config.step_size : STEP_SIZE;
    if (point->head.number > copy->target &&
        admin_history_read_apply(copy->input->reader, &loader->state, point) != TORC_OK)
        return loader_fail_reading(loader, copy->input);
    copy->end = point->head.number;
    copy->has_more = false;
    return copy->end < copy->target || copy->spool.size < step_size;
}

/* The first step of a loader counts all vnodes, and each later one those that it has changed. */
static bool spool_finish(struct copy *copy, struct admin_position *ret_position)
{
    struct admin_loader *loader = copy->loader;
    for (uint32_t vnode = 0; vnode < loader->state.vnode_count; vnode++) {
        const struct shard_load_item count = {
            .kind = SHARD_LOAD_COUNT, .vnode = vnode, .rows = loader->state.vnodes[vnode].rows};
        if ((copy->is_changed[vnode] || !loader->has_counted) &&
            !admin_standby_spool_add(&copy->spool, &count))
            return fail_spool(loader, &copy->spool);
    }
    return loader_aim(loader, copy->input, loader->standby.position.origin, ret_position) &&
           (admin_standby_spool_finish(&copy->spool, ret_position) ||
            fail_spool(loader, &copy->spool));
}

/* Returns the status of the reader. */
static enum torc_status copy_run(struct copy *copy, uint64_t last)
{
    struct admin_loader *loader = copy->loader;
    const struct admin_history_visitor visitor = {
        .begin = on_point, .row = on_row, .end = on_point_end, .context = copy};
    uint8_t name[16];
    base_put_le64(name, copy->base);
    base_put_le64(name + 8, last);
    admin_standby_spool_fini(&copy->spool);
    admin_standby_spool_init(
        &copy->spool, loader->config.allocator, copy->input->spool,
        base_hash_seeded(base_bytes_of(name, sizeof(name)), loader->config.seed));
    if (loader->config.part_size != 0)
        copy->spool.part_size = loader->config.part_size;
    copy->end = copy->base;
    copy->has_more = false;
    return admin_history_read_changes(copy->input->reader, copy->base + 1, last, &visitor);
}

static bool has_progress(const struct copy *copy)
{
    return copy->end > copy->base && copy->end >= copy->target &&
           copy->loader->state.head.number == copy->end;
}

/* If anything stops the copy, the standby first goes as far as it can. The next step then meets that obstacle. */
static bool copy_all(struct copy *copy, uint64_t last, uint64_t *ret_unreadable)
{
    struct admin_loader *loader = copy->loader;
    enum torc_status status = copy_run(copy, last);
    if (has_progress(copy) && copy->has_more) { /* No row of the next point may get in. */
        loader->failure.kind = ADMIN_LOADER_OK;
        copy->target = last = copy->end;
        status = copy_run(copy, last);
    }
    if (has_progress(copy) && !copy->has_more) {
        loader->failure.kind = ADMIN_LOADER_OK;
        return true;
    }
    if (admin_history_is_damage(status))
        *ret_unreadable = copy->end + 1;
    else if (status != TORC_CLOSED && status != TORC_OK)
        (void)loader_fail_reading(loader, copy->input);
    return false;
}

bool loader_load_changes(struct admin_loader *loader, const struct admin_loader_input *input,
                         uint64_t last, uint64_t *ret_unreadable)
{
    const struct base_allocator *allocator = loader->config.allocator;
    size_t vnode_count = loader->state.vnode_count;
    struct admin_position position;
    struct copy copy = {.loader = loader,
                        .input = input,
                        .is_changed = base_alloc_zero(allocator, vnode_count * sizeof(bool)),
                        .base = loader->standby.position.base.number,
                        .target = loader->standby.position.target.number};
    admin_standby_spool_init(&copy.spool, allocator, input->spool, 0 /* id */);
    last = base_earlier(last, copy.base + STEP_POINTS_MAX);
    bool is_reached = copy_all(&copy, last > copy.target ? last : copy.target, ret_unreadable) &&
                      spool_finish(&copy, &position) && spool_load(loader, &copy.spool, &position);
    loader->has_counted |= is_reached;
    if (is_reached && copy.spool.part_count > 0)
        admin_standby_spool_delete(input->spool);
    admin_standby_spool_fini(&copy.spool);
    base_free(allocator, copy.is_changed, vnode_count * sizeof(bool));
    return is_reached;
}
