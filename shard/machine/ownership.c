#include "base/mutant.h"
#include "shard/machine/machine_int.h"

/*
 * Keeps which vnodes the group owns, and applies the entries that begin and end the group.
 *
 * The value of GENESIS: u32 vnode, u64 epoch for each vnode, in the order of vnodes.
 */
enum { GENESIS_ITEM_SIZE = 12, PAGE_VNODES = 16 };

static uint32_t vnode_count(const struct shard_machine *machine)
{
    return UINT32_C(1) << machine->config.vnode_bits;
}

static size_t page_count(const struct shard_machine *machine)
{
    return (vnode_count(machine) + PAGE_VNODES - 1) / PAGE_VNODES;
}

void shard_vnode_pages_init(struct shard_machine *machine)
{
    machine->vnode_pages = base_alloc_zero(
        machine->allocator, page_count(machine) * sizeof(struct shard_vnode_state *));
}

void shard_vnode_pages_fini(struct shard_machine *machine)
{
    for (size_t i = 0; i < page_count(machine); i++)
        base_free(machine->allocator, machine->vnode_pages[i],
                  PAGE_VNODES * sizeof(struct shard_vnode_state));
    base_free(machine->allocator, machine->vnode_pages,
              page_count(machine) * sizeof(struct shard_vnode_state *));
}

const struct shard_vnode_state *shard_vnode_state(const struct shard_machine *machine,
                                                  uint32_t vnode)
{
    static const struct shard_vnode_state never_here;
    const struct shard_vnode_state *page = machine->vnode_pages[vnode / PAGE_VNODES];
    return page == NULL ? &never_here : &page[vnode % PAGE_VNODES];
}

struct shard_vnode_state *shard_vnode_to_change(struct shard_machine *machine, uint32_t vnode)
{
    struct shard_vnode_state **page = &machine->vnode_pages[vnode / PAGE_VNODES];
    if (*page == NULL)
        *page = base_alloc_zero(machine->allocator, PAGE_VNODES * sizeof(**page));
    return &(*page)[vnode % PAGE_VNODES];
}

bool shard_vnode_owned(const struct shard_machine *machine, uint32_t vnode)
{
    TORC_ASSERT(vnode < vnode_count(machine));
    enum move_state state = shard_vnode_state(machine, vnode)->move.state;
    return state == MOVE_OWNED || (state == MOVE_SEALED && TORC_MUTANT(MOVE_SEALED_SERVES));
}

bool shard_vnode_next_owned(const struct shard_machine *machine, uint32_t vnode,
                            uint32_t *ret_vnode)
{
    for (; vnode < vnode_count(machine); vnode++) {
        if (shard_vnode_owned(machine, vnode)) {
            *ret_vnode = vnode;
            return true;
        }
    }
    return false;
}

bool shard_vnode_is_in_transit(const struct shard_machine *machine, uint32_t vnode)
{
    enum move_state state = shard_vnode_state(machine, vnode)->move.state;
    return state == MOVE_RECEIVING || state == MOVE_SEALED;
}

uint64_t shard_vnode_first_token(const struct shard_machine *machine, uint32_t vnode)
{
    TORC_ASSERT(vnode <= vnode_count(machine));
    return vnode == 0 || vnode == vnode_count(machine)
               ? 0
               : (uint64_t)vnode << (64 - machine->config.vnode_bits);
}

void shard_vnode_range(const struct shard_machine *machine, uint32_t vnode, uint64_t token,
                       struct shard_vnode_range *ret_range)
{
    uint64_t first = shard_vnode_first_token(machine, vnode);
    uint64_t end = shard_vnode_first_token(machine, vnode + 1);
    shard_key_space_write(ret_range->first, 'd', machine->config.group);
    base_put_be64(ret_range->first + SHARD_KEY_SPACE_SIZE, token > first ? token : first);
    if (end == 0) {
        shard_key_space_end_write(ret_range->end, 'd', machine->config.group);
        ret_range->end_size = SHARD_KEY_SPACE_SIZE;
        return;
    }
    shard_key_space_write(ret_range->end, 'd', machine->config.group);
    base_put_be64(ret_range->end + SHARD_KEY_SPACE_SIZE, end);
    ret_range->end_size = SHARD_KEY_DATA_SIZE;
}

void shard_vnode_page_range(const struct shard_machine *machine, uint32_t vnode,
                            struct shard_vnode_range *ret_range)
{
    uint64_t token = shard_vnode_first_token(machine, vnode);
    shard_key_space_write(ret_range->first, SHARD_PAGE_SPACE, machine->config.group);
    shard_key_space_write(ret_range->end, SHARD_PAGE_SPACE, machine->config.group);
    base_put_be64(ret_range->first + SHARD_KEY_SPACE_SIZE, token);
    base_put_be64(ret_range->end + SHARD_KEY_SPACE_SIZE, token + 1);
    ret_range->end_size = SHARD_KEY_DATA_SIZE;
}

static void vnode_write(struct shard_run *run, uint32_t vnode)
{
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    uint8_t value[SHARD_VNODE_MOVED_SIZE];
    shard_key_vnode_write(key, run->machine->config.group, vnode);
    size_t size = shard_vnode_state_write(value, shard_vnode_state(run->machine, vnode));
    shard_run_put(run, base_bytes_of(key, sizeof(key)), base_bytes_of(value, size));
}

void shard_vnode_deleted(struct shard_run *run, uint32_t vnode, uint64_t clock)
{
    TORC_ASSERT(shard_vnode_owned(run->machine, vnode));
    struct shard_vnode_state *state = shard_vnode_to_change(run->machine, vnode);
    if (clock <= state->deleted)
        return;
    state->deleted = clock;
    vnode_write(run, vnode);
}

void shard_vnode_changed(struct shard_run *run, uint32_t vnode, enum move_state before)
{
    struct shard_machine *machine = run->machine;
    enum move_state state = shard_vnode_state(machine, vnode)->move.state;
    machine->vnodes_owned += state == MOVE_OWNED;
    machine->vnodes_owned -= before == MOVE_OWNED;
    machine->vnodes_version++;
    if (before == MOVE_OWNED && state != MOVE_OWNED)
        shard_changes_vnode(machine, vnode);
    if (before == MOVE_LEAVING && machine->deletion.vnode == vnode)
        machine->deletion = (struct shard_deletion){0};
    if (state != before && (before == MOVE_RECEIVING || before == MOVE_SEALED))
        shard_index_unblock(machine, SHARD_BLOCKER_MOVE);
    vnode_write(run, vnode);
}

/* ---- GENESIS ---- */

bool shard_genesis_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    if (op->value.size % GENESIS_ITEM_SIZE != 0)
        return false;
    uint64_t least = 0;
    for (size_t at = 0; at < op->value.size; at += GENESIS_ITEM_SIZE) {
        uint32_t vnode = base_get_le32(op->value.data + at);
        if (vnode < least || vnode >= vnode_count(machine) ||
            base_get_le64(op->value.data + at + 4) == 0)
            return false;
        least = (uint64_t)vnode + 1;
    }
    return true;
}

enum torc_status shard_genesis_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    if (machine->state.genesis)
        return TORC_OK;
    TORC_ASSERT(machine->vnodes_owned == 0);
    shard_first_count_at_birth(run);
    machine->state.genesis = true;
    for (size_t at = 0; at < op->value.size; at += GENESIS_ITEM_SIZE) {
        uint32_t vnode = base_get_le32(op->value.data + at);
        shard_vnode_to_change(machine, vnode)->move = (struct move_vnode){
            .state = MOVE_OWNED,
            .epoch = base_get_le64(op->value.data + at + 4),
        };
        shard_vnode_changed(run, vnode, MOVE_AWAY);
    }
    return TORC_OK;
}

static size_t genesis_value_size(uint32_t count)
{
    return (size_t)count * GENESIS_ITEM_SIZE;
}

size_t shard_genesis_size(uint32_t count)
{
    return WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE + genesis_value_size(count);
}

size_t shard_genesis_write(const struct shard_vnode *vnodes, uint32_t count, uint8_t *at,
                           size_t capacity)
{
    TORC_ASSERT(capacity >= shard_genesis_size(count));
    uint8_t *value = at + WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE;
    for (uint32_t i = 0; i < count; i++) {
        TORC_ASSERT(i == 0 || vnodes[i - 1].vnode < vnodes[i].vnode);
        base_put_le32(value + genesis_value_size(i), vnodes[i].vnode);
        base_put_le64(value + genesis_value_size(i) + 4, vnodes[i].epoch);
    }
    struct wire_op op = {
        .type = WIRE_OP_GENESIS,
        .value = base_bytes_of(value, genesis_value_size(count)),
    };
    return shard_internal_write(&op, at, capacity);
}

/* ---- CLOSE ---- */

bool shard_machine_is_unused(const struct shard_machine *machine)
{
    if (!machine->state.genesis || machine->unfinished_count > 0 || machine->stages != NULL ||
        txn_participant_prepared_count(machine->participant) > 0)
        return false;
    for (uint32_t vnode = 0; vnode < vnode_count(machine); vnode++) {
        if (shard_vnode_state(machine, vnode)->move.state != MOVE_AWAY)
            return false;
    }
    return true;
}

enum torc_status shard_close_run(struct shard_run *run, const struct wire_op *op)
{
    (void)op;
    struct shard_machine *machine = run->machine;
    machine->state.closed |= shard_machine_is_unused(machine);
    return TORC_OK;
}

/* ---- Loading after a restart ---- */

static enum torc_status vnode_load(struct shard_machine *machine, struct base_bytes key,
                                   struct base_bytes value)
{
    uint32_t vnode;
    struct shard_vnode_state state;
    enum torc_status status = shard_key_vnode_read(key, &vnode);
    if (status == TORC_OK)
        status = shard_vnode_state_read(value, &state);
    if (status != TORC_OK)
        return status;
    if (vnode >= vnode_count(machine) || state.deleted > machine->state.clock)
        return TORC_DAMAGED;
    *shard_vnode_to_change(machine, vnode) = state;
    machine->vnodes_owned += state.move.state == MOVE_OWNED;
    return TORC_OK;
}

enum torc_status shard_vnodes_open(struct shard_machine *machine)
{
    uint8_t first[SHARD_KEY_VNODE_SIZE];
    uint8_t end[SHARD_KEY_VNODE_SIZE];
    shard_key_vnode_write(first, machine->config.group, 0);
    shard_key_vnode_write(end, machine->config.group, 0);
    end[SHARD_KEY_STATE_SIZE - 1]++; /* The letter. */
    struct store_iterator *iterator =
        store_kv_iterate(machine->kv, NULL, base_bytes_of(first, SHARD_KEY_STATE_SIZE),
                         base_bytes_of(end, SHARD_KEY_STATE_SIZE));
    struct base_bytes key, value;
    enum torc_status status;
    while ((status = store_iterator_next(iterator, &key, &value)) == TORC_OK) {
        status = vnode_load(machine, key, value);
        if (status != TORC_OK)
            break;
    }
    store_iterator_free(iterator);
    return status == TORC_NOT_FOUND ? TORC_OK : status;
}
