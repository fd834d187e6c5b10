/*
 * Checks that a vnode has one owner at each of its epochs, and exactly one at rest (S15). With two
 * owners, clients write to one group and read from the other. shard/machine/state/ownership.c keeps this
 * rule.
 *
 * The replicas' states decide, not the cluster map, which may lag behind. (check_moves.c follows
 * every change of vnodes that move; this checker also covers runs without moves.)
 */
#include "shard/machine/format/keys.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

static bool read_vnode(struct sim_host *host, uint32_t group, uint32_t vnode,
                       struct shard_vnode_state *ret_state)
{
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    shard_key_vnode_write(key, group, vnode);
    struct store_value value;
    if (store_kv_get(host->gather, NULL, base_bytes_of(key, sizeof(key)), &value) != TORC_OK)
        return false;
    bool whole = shard_vnode_state_read(value.bytes, ret_state) == TORC_OK;
    store_value_release(&value);
    return whole;
}

/* Looks at one vnode each time something was applied, so that all get their turn. */
void check_owner(struct sim *sim, struct sim_host *host, uint32_t group)
{
    struct shard_vnode_state state;
    uint32_t vnode = host->vnode_next++ % (1u << sim->options.vnode_bits);
    if (!read_vnode(host, group, vnode, &state) || state.move.state != MOVE_OWNED)
        return;
    struct sim_owner *owner = &sim->owners[vnode];
    sim->coverage->owners_seen++;
    if (state.move.epoch > owner->epoch)
        *owner = (struct sim_owner){.epoch = state.move.epoch, .group = group};
    if (owner->epoch == state.move.epoch && owner->group != group)
        sim_fail(sim, "ownership", "S15: vnode %u is owned by groups %u and %u at epoch %llu",
                 vnode, owner->group, group, (unsigned long long)state.move.epoch);
}

static bool owns(struct sim_host *host, uint32_t group, uint32_t vnode)
{
    struct shard_vnode_state state;
    return read_vnode(host, group, vnode, &state) && state.move.state == MOVE_OWNED;
}

void check_owners(struct sim *sim)
{
    for (uint32_t vnode = 0; vnode < 1u << sim->options.vnode_bits; vnode++) {
        uint32_t owners = 0;
        for (uint32_t g = 1; g <= sim->group_last; g++) {
            struct sim_host *leader = host_leader(sim, g);
            owners += leader != NULL && owns(leader, g, vnode);
        }
        if (owners != 1)
            sim_fail(sim, "ownership", "vnode %u is owned by %u groups", vnode, owners);
    }
}
