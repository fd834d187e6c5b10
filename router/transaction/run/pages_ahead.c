#include "router/transaction/run/pages_ahead.h"

#include "lib/collection/head.h"
#include "lib/collection/page.h"
#include "router/transaction/state/pages.h"

enum {
    STOPS_MIN = 3,
    JUMPS_MIN = 16,        /* After so many jumps, only each such stop looks for a walk. */
    PAGES_FOR_A_STOP = 64, /* A round costs about as much as fetching so many pages. */
    WALK_SIZE_MAX = 4 << 20,
    SPOTS_MAX = 1 << 16, /* A stop looks no deeper into a tree than to so many references. */
    MEMORY_SHARE = 4,    /* A batch fetches ahead only within this part of transaction_size_max. */
};

/* A leaf, or a subtree whose top page the batch lacks. */
struct spot {
    uint64_t number, size;
    uint8_t level;
    enum router_page_state state;
};

/* A tree as far as the batch knows it, from left to right. */
struct spots {
    struct spot *list;
    size_t count, capacity;
};

/* One look at one collection. */
struct look {
    struct router_batch *batch;
    struct router_row *row;
    struct collection_head head;
};

static void spot_add(const struct look *look, struct spots *spots, struct spot spot)
{
    spots->list = base_array_reserve(look->batch->router->allocator, spots->list, &spots->capacity,
                                     spots->count + 1, sizeof(*spots->list));
    spots->list[spots->count++] = spot;
}

static void spots_fini(const struct look *look, struct spots *spots)
{
    base_array_free(look->batch->router->allocator, spots->list, &spots->capacity,
                    sizeof(*spots->list));
}

/* Adds nothing for a leaf, or for what is damaged. The command that needs such a page reports the damage. */
static void children_add(const struct look *look, struct base_bytes bytes, struct spots *spots)
{
    struct collection_page page;
    collection_page_init(&page, look->batch->router->allocator, 0 /* level */);
    uint8_t level = collection_page_borrow(&page, bytes) ? collection_page_level(&page) : 0;
    for (size_t i = 0; level > 0 && i < page.count; i++) {
        struct collection_reference child = collection_page_child(&page, i);
        if (child.number != 0 && child.number < look->head.next_page)
            spot_add(look, spots,
                     (struct spot){child.number, child.size, (uint8_t)(level - 1),
                                   router_pages_peek(look->row->pages, child.number, NULL)});
    }
    collection_page_fini(&page);
}

static struct spots spots_find(const struct look *look, struct base_bytes root)
{
    struct spots spots = {.count = 0};
    children_add(look, root, &spots);
    for (int level = spots.count > 0 ? spots.list[0].level : 0; level > 0; level--) {
        struct spots below = {.count = 0};
        for (const struct spot *at = spots.list; at < spots.list + spots.count; at++) {
            struct base_bytes bytes;
            if (at->level == level && below.count < SPOTS_MAX &&
                router_pages_peek(look->row->pages, at->number, &bytes) == ROUTER_PAGE_HELD)
                children_add(look, bytes, &below);
            else
                spot_add(look, &below, *at);
        }
        spots_fini(look, &spots);
        spots = below;
    }
    return spots;
}

/* Wants the spots from `first` on, in steps of 1 or -1, until they have `size` bytes below them. */
static void spots_want(const struct look *look, const struct spots *spots, size_t first, int step,
                       uint64_t size)
{
    for (size_t i = first; i < spots->count && size > 0; i += (size_t)step) {
        const struct spot *spot = &spots->list[i];
        size -= base_earlier(size, spot->size + 1);
        if (spot->state != ROUTER_PAGE_UNKNOWN)
            continue;
        look->batch->has_fetched_ahead |=
            router_workspace_page(&look->batch->space, look->row, spot->number,
                                  spot->level == 0 ? spot->size + 1 : look->head.page_size,
                                  &(struct base_bytes){NULL, 0}) == TORC_IO;
    }
}

/* False: no wanted page of the tree continues a walk. */
static bool walk_want(const struct look *look, const struct spots *spots, uint64_t size)
{
    for (size_t i = 0; i < spots->count; i++) {
        if (spots->list[i].state != ROUTER_PAGE_WANTED)
            continue;
        bool goes_right = i == 0 || spots->list[i - 1].state == ROUTER_PAGE_HELD;
        bool goes_left = i + 1 == spots->count || spots->list[i + 1].state == ROUTER_PAGE_HELD;
        if (goes_right != goes_left) {
            spots_want(look, spots, i, goes_right ? 1 : -1, size);
            return true;
        }
    }
    return false;
}

static bool pays_whole(const struct collection_head *head, uint64_t stop_count)
{
    return head->size <= stop_count * PAGES_FOR_A_STOP * head->page_size;
}

static void row_want(struct router_batch *batch, struct router_row *row)
{
    struct router_pages *pages = row->pages;
    struct look look = {.batch = batch, .row = row};
    /* One command stops for each level of a tree, and asks for all its pages by itself. */
    if (pages->stop_count > 0 && pages->stopped_at == batch->command_count)
        return;
    pages->stopped_at = batch->command_count;
    batch->page_stop_count++;
    if (++pages->stop_count < STOPS_MIN || !collection_head_read(row->now.value, &look.head))
        return;
    uint64_t size_max = batch->router->config.transaction_size_max / MEMORY_SHARE;
    uint64_t room = size_max - base_earlier(size_max, batch->space.size);
    uint64_t walk_size =
        base_earlier(base_earlier(room, WALK_SIZE_MAX), 2 * pages->count * look.head.page_size);
    bool is_whole =
        pays_whole(&look.head, pages->stop_count) && look.head.size <= room + pages->size;
    bool looks = is_whole || pages->jump_count < JUMPS_MIN || pages->stop_count % JUMPS_MIN == 0;
    bool walks = false;
    for (size_t i = 0; i < COLLECTION_TREES && looks && room > 0; i++) {
        struct spots spots = spots_find(&look, look.head.roots[i]);
        if (is_whole)
            spots_want(&look, &spots, 0 /* first */, 1 /* step */, look.head.size + spots.count);
        else
            walks |= walk_want(&look, &spots, walk_size);
        spots_fini(&look, &spots);
    }
    pages->jump_count += !walks;
}

void router_pages_ahead_want(struct router_batch *batch)
{
    if ((batch->traits & ROUTER_FETCHES_ON_DEMAND) != 0)
        return;
    for (struct router_row *row = batch->space.wanted; row != NULL; row = row->next_wanted) {
        if (row->wanted == ROUTER_DEPTH_PAGES)
            row_want(batch, row);
    }
}

bool router_pages_ahead_fails(const struct router_row *row)
{
    struct collection_head head;
    return row->pages->jump_count >= JUMPS_MIN && collection_head_read(row->now.value, &head) &&
           !pays_whole(&head, UINT64_C(2) * JUMPS_MIN);
}
