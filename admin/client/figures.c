#include "admin/client/figures.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/array.h"
#include "admin/cli/text.h"
#include "admin/client/map.h"
#include "lib/base/assert.h"

/* The list has a spare element, which takes the vnodes of an owner that the map lacks. */
static struct admin_figure *list_new(size_t count)
{
    struct admin_figure *list = admin_array(count + 1, sizeof(*list));
    return list;
}

static int shard_compare(const void *key, const void *element)
{
    uint32_t a = *(const uint32_t *)key, b = ((const struct admin_figure *)element)->shard;
    return (a > b) - (a < b);
}

/* Returns the position in figures->shards, or shard_count if the map has no such shard. */
static size_t position_of(const struct admin_figures *figures, uint32_t shard)
{
    const struct admin_figure *found =
        bsearch(&shard, figures->shards, figures->shard_count, sizeof(*found), shard_compare);
    return found == NULL ? figures->shard_count : (size_t)(found - figures->shards);
}

const struct admin_figure *admin_figures_shard(const struct admin_figures *figures, uint32_t shard)
{
    size_t at = position_of(figures, shard);
    return at == figures->shard_count ? NULL : &figures->shards[at];
}

uint64_t admin_figure_amount(const struct admin_figure *figure, enum cluster_measure by)
{
    TORC_ASSERT(by == CLUSTER_BY_SIZE || by == CLUSTER_BY_LOAD);
    return by == CLUSTER_BY_SIZE ? figure->usage.bytes : ring_usage_load(&figure->usage);
}

/* ---- Making ---- */

static struct admin_figure vnode_figure(const struct cluster_vnode_usage *told, uint32_t vnode,
                                        uint32_t owner)
{
    struct admin_figure figure = {.shard = owner,
                                  .vnode = vnode,
                                  .usage = told->usage,
                                  .knows_bytes = told->knows_bytes,
                                  .knows_load = told->load_span_ms >= ADMIN_USAGE_SPAN_MIN_MS};
    if (!figure.knows_load)
        figure.usage.traffic = (struct ring_traffic){0};
    return figure;
}

/*
 * During a rebalance, some vnode of a shard is nearly always on its way or has just come. So a shard's sum counts
 * as known as soon as its own leader knows one vnode. A shard without vnodes has nothing.
 */
static void vnodes_add(const struct admin_ring_usage *usage, const struct cluster_map *map,
                       struct admin_figures *figures)
{
    static const struct cluster_vnode_usage untold;
    for (size_t v = 0; v < admin_map_vnode_count(map); v++) {
        struct admin_figure *shard = &figures->shards[position_of(figures, map->owners[v])];
        shard->knows_bytes = shard->knows_load = false;
    }
    for (uint32_t v = 0; v < admin_map_vnode_count(map); v++) {
        const struct cluster_vnode_usage *told =
            usage->vnode_count == admin_map_vnode_count(map) ? &usage->vnodes[v] : &untold;
        struct admin_figure *shard = &figures->shards[position_of(figures, map->owners[v])];
        struct admin_figure *vnode = &figures->vnodes[v];
        *vnode = vnode_figure(told, v, map->owners[v]);
        ring_usage_add(&shard->usage, &vnode->usage);
        ring_usage_add(&figures->total, &vnode->usage);
        shard->knows_bytes |= vnode->knows_bytes && told->group == shard->shard;
        shard->knows_load |= vnode->knows_load && told->group == shard->shard;
        figures->knows_any |= vnode->knows_bytes || vnode->knows_load;
    }
}

static double ratio_of(bool is_known, uint64_t amount, uint64_t total, double part)
{
    return is_known && total > 0 && part > 0 ? (double)amount / (double)total / part : -1;
}

static void ratios_add(const struct cluster_map *map, struct admin_figures *figures)
{
    bool knows_bytes = true, knows_load = true;
    uint64_t weights = 0;
    for (size_t i = 0; i < figures->shard_count; i++) {
        knows_bytes &= figures->shards[i].knows_bytes;
        knows_load &= figures->shards[i].knows_load;
        weights += cluster_map_weight(&map->groups[i + 1]);
    }
    for (size_t i = 0; i < figures->shard_count; i++) {
        struct admin_figure *shard = &figures->shards[i];
        double part = weights == 0 ? 0 : cluster_map_weight(&map->groups[i + 1]) / (double)weights;
        shard->size_ratio = ratio_of(knows_bytes, shard->usage.bytes, figures->total.bytes, part);
        shard->load_ratio = ratio_of(knows_load, ring_usage_load(&shard->usage),
                                     ring_usage_load(&figures->total), part);
    }
}

void admin_figures_make(const struct admin_ring_usage *usage, const struct cluster_map *map,
                        struct admin_figures *ret_figures)
{
    *ret_figures = (struct admin_figures){.vnodes = list_new(admin_map_vnode_count(map)),
                                          .shards = list_new(map->group_count),
                                          .vnode_count = admin_map_vnode_count(map)};
    for (size_t i = 0; i < map->group_count; i++) {
        if (map->groups[i].id != 0)
            ret_figures->shards[ret_figures->shard_count++] =
                (struct admin_figure){.shard = map->groups[i].id,
                                      .vnode = ADMIN_FIGURE_SHARD,
                                      .knows_bytes = true,
                                      .knows_load = true};
    }
    vnodes_add(usage, map, ret_figures);
    ratios_add(map, ret_figures);
    ret_figures->missing =
        admin_text("%s", usage->vnode_count != admin_map_vnode_count(map)
                             ? "no node with the cluster map answers"
                         : usage->why_no_bytes.text[0] != '\0' ? usage->why_no_bytes.text
                                                               : usage->why_no_load.text);
}

void admin_figures_ask(const struct admin_status *status, const struct cluster_map *map,
                       struct admin_figures *ret_figures)
{
    struct admin_ring_usage usage = {0};
    if (status->map != NULL)
        admin_usage_ask(status, &usage);
    admin_figures_make(&usage, map, ret_figures);
    admin_usage_free(&usage);
}

void admin_figures_free(struct admin_figures *figures)
{
    free(figures->vnodes);
    free(figures->shards);
    memset(figures, 0, sizeof(*figures));
}

/* ---- The highest ---- */

static int amount_compare(const void *left, const void *right, void *context)
{
    const struct admin_figure *a = left, *b = right;
    enum cluster_measure by = *(enum cluster_measure *)context;
    uint64_t x = admin_figure_amount(a, by), y = admin_figure_amount(b, by);
    if (x != y)
        return x < y ? 1 : -1;
    return a->vnode != b->vnode ? (a->vnode > b->vnode ? 1 : -1) : shard_compare(&a->shard, b);
}

struct admin_figure *admin_figures_top(const struct admin_figure *list, size_t count,
                                       enum cluster_measure by, size_t limit, size_t *ret_count)
{
    struct admin_figure *top = list_new(count);
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (admin_figure_amount(&list[i], by) > 0)
            top[kept++] = list[i];
    }
    qsort_r(top, kept, sizeof(*top), amount_compare, &by);
    *ret_count = kept < limit ? kept : limit;
    return top;
}
