/* Gives memory to the vnodes of the group. Among many groups each has few vnodes, so they lie in pages. */
#include "shard/machine/state/state_int.h"

static size_t page_count(const struct shard_machine *machine)
{
    return (shard_vnode_count(machine) + SHARD_PAGE_VNODES - 1) / SHARD_PAGE_VNODES;
}

void shard_vnode_pages_init(struct shard_machine *machine)
{
    machine->vnode_pages = base_alloc_zero(machine->allocator,
                                           page_count(machine) * sizeof(struct shard_vnode_page *));
}

void shard_vnode_pages_fini(struct shard_machine *machine)
{
    for (size_t i = 0; i < page_count(machine); i++)
        base_free(machine->allocator, machine->vnode_pages[i], sizeof(struct shard_vnode_page));
    base_free(machine->allocator, machine->vnode_pages,
              page_count(machine) * sizeof(struct shard_vnode_page *));
}

struct shard_vnode_page *shard_vnode_page_to_change(struct shard_machine *machine, uint32_t vnode)
{
    struct shard_vnode_page **page = &machine->vnode_pages[vnode / SHARD_PAGE_VNODES];
    if (*page == NULL)
        *page = base_alloc_zero(machine->allocator, sizeof(**page));
    return *page;
}

struct shard_vnode_state *shard_vnode_to_change(struct shard_machine *machine, uint32_t vnode)
{
    return &shard_vnode_page_to_change(machine, vnode)->states[vnode % SHARD_PAGE_VNODES];
}

bool shard_vnode_next_in_memory(const struct shard_machine *machine, uint32_t *vnode)
{
    uint32_t count = shard_vnode_count(machine);
    while (*vnode < count && machine->vnode_pages[*vnode / SHARD_PAGE_VNODES] == NULL)
        *vnode += SHARD_PAGE_VNODES - *vnode % SHARD_PAGE_VNODES;
    return *vnode < count;
}
