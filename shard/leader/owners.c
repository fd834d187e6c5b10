#include "shard/leader/owners.h"

#include "ring/token.h"
#include "shard/machine/vnodes/vnodes.h"

struct owner {
    uint64_t epoch; /* 0: the owner is not known. */
    uint32_t group;
};

struct shard_owners {
    const struct base_allocator *allocator;
    uint32_t group;
    const struct shard_machine *machine;
    const struct cluster_map *map;
    struct owner *heard; /* One per vnode: what other leaders said. NULL: no messages yet. */
};

static uint32_t vnode_count(const struct shard_owners *owners)
{
    return UINT32_C(1) << shard_machine_vnode_bits(owners->machine);
}

struct shard_owners *shard_owners_new(uint32_t group, const struct shard_machine *machine,
                                      const struct cluster_map *map,
                                      const struct base_allocator *allocator)
{
    struct shard_owners *owners = base_alloc_zero(allocator, sizeof(*owners));
    owners->allocator = allocator;
    owners->group = group;
    owners->machine = machine;
    owners->map = map;
    return owners;
}

void shard_owners_free(struct shard_owners *owners)
{
    if (owners == NULL)
        return;
    if (owners->heard != NULL)
        base_free(owners->allocator, owners->heard, vnode_count(owners) * sizeof(*owners->heard));
    base_free(owners->allocator, owners, sizeof(*owners));
}

enum torc_status shard_owners_hear(struct shard_owners *owners, const struct txn_moved *moved)
{
    if (moved->vnode >= vnode_count(owners) || moved->group == 0)
        return TORC_MALFORMED;
    if (owners->heard == NULL)
        owners->heard =
            base_alloc_zero(owners->allocator, vnode_count(owners) * sizeof(*owners->heard));
    struct owner *known = &owners->heard[moved->vnode];
    if (moved->epoch > known->epoch)
        *known = (struct owner){moved->epoch, moved->group};
    return TORC_OK;
}

/* Returns the owner of a vnode that this group does not own. 0: it is not known. */
static uint32_t owner_elsewhere(const struct shard_owners *owners, uint32_t vnode)
{
    const struct cluster_map *map = owners->map;
    if (map->version == 0)
        return 0;
    const struct move_vnode *log = shard_vnode_at(owners->machine, vnode);
    struct owner owner = {map->epochs[vnode], map->owners[vnode]};
    if (log->to_epoch > owner.epoch)
        owner = (struct owner){log->to_epoch, log->to};
    /* The map tells where a group's leader is, so a group that is not in the map cannot be asked.
     */
    if (owners->heard != NULL && owners->heard[vnode].epoch > owner.epoch &&
        cluster_map_find_group(map, owners->heard[vnode].group) != NULL)
        owner = owners->heard[vnode];
    /* This group's own log says that it does not own the vnode. If the other sources say that it
     * does, the vnode may be on its way here, and its owner is not known. */
    return owner.group == owners->group ? 0 : owner.group;
}

bool shard_owners_find(const struct shard_owners *owners, const struct wire_request *request,
                       uint32_t *ret_groups)
{
    unsigned vnode_bits = shard_machine_vnode_bits(owners->machine);
    bool writes = false;
    struct wire_op op;
    size_t cursor = 0;
    for (uint16_t i = 0; wire_op_next(request, &cursor, &op); i++) {
        if (op.key.size == 0)
            return false;
        uint32_t vnode = ring_vnode(ring_token(op.key, vnode_bits), vnode_bits);
        bool own = shard_machine_owns(owners->machine, vnode);
        ret_groups[i] = own ? owners->group : owner_elsewhere(owners, vnode);
        if (ret_groups[i] == 0 || (!own && !writes && wire_op_writes(op.type)))
            return false;
        writes |= wire_op_writes(op.type);
    }
    return true;
}
