/*
 * Keeps stages in memory and in rows, renews and ends them, and reads them when the machine opens.
 *
 * The row of a stage: u8 version, u8 state, u32 finished parts, u32 parts, then u64 each: opened, used, swaps,
 * the token and the id of the tree. The row of a part is a prepared row (prepared.h). It has an answer only if the
 * part locks a pattern: the cover of the locked vnodes.
 */
#include "shard/machine/locks/stages.h"

#include "lib/base/deadline.h"
#include "lib/base/mutant.h"
#include "shard/machine/locks/stages_int.h"

enum {
    STAGE_LETTER = 't',
    PART_LETTER = 'u',
    STAGE_ROW_SIZE = 50,
    LOCK_SIZE =
        96, /* About the memory of a lock without its key. All replicas must count the same. */
};

/* ---- Keys ---- */

static struct base_bytes key_of(const struct shard_stage *stage)
{
    return base_bytes_of(stage->key, sizeof(stage->key));
}

struct base_bytes shard_stage_row_key(const struct shard_machine *machine, const uint8_t *stage_key,
                                      struct shard_stage_key *room)
{
    shard_key_space_write(room->bytes, 'g', machine->config.group);
    room->bytes[SHARD_KEY_SPACE_SIZE] = STAGE_LETTER;
    memcpy(room->bytes + SHARD_KEY_STATE_SIZE, stage_key, BASE_KEY_STAGE_SIZE);
    return base_bytes_of(room->bytes, SHARD_KEY_STATE_SIZE + BASE_KEY_STAGE_SIZE);
}

struct base_bytes shard_part_row_key(const struct shard_machine *machine, const uint8_t *stage_key,
                                     uint32_t index, struct shard_stage_key *room)
{
    size_t size = shard_stage_row_key(machine, stage_key, room).size;
    room->bytes[SHARD_KEY_SPACE_SIZE] = PART_LETTER;
    base_put_be32(room->bytes + size, index);
    return base_bytes_of(room->bytes, sizeof(room->bytes));
}

struct txn_age shard_stage_age(struct base_bytes key)
{
    struct base_stage_id id = base_key_stage_id(key);
    return (struct txn_age){.time = 1, .client_high = id.time, .client_low = id.number};
}

/* ---- Stages ---- */

static size_t vnode_locks_size(const struct shard_machine *machine)
{
    return sizeof(uint32_t) << machine->config.vnode_bits;
}

struct shard_stage *shard_stage_find(const struct shard_machine *machine, struct base_bytes key)
{
    struct shard_stage *stage = machine->stages;
    while (stage != NULL && !base_bytes_equal(key_of(stage), key))
        stage = stage->next;
    return stage;
}

/* Returns the link to the first stage whose key is not below `key`. */
static struct shard_stage **link_to(struct shard_machine *machine, struct base_bytes key)
{
    struct shard_stage **link = &machine->stages;
    while (*link != NULL && base_bytes_compare(key_of(*link), key) < 0)
        link = &(*link)->next;
    return link;
}

struct shard_stage *shard_stage_new(struct shard_machine *machine, struct base_bytes key)
{
    TORC_ASSERT(key.size == BASE_KEY_STAGE_SIZE);
    struct shard_stage *stage = base_alloc(machine->allocator, sizeof(*stage));
    struct shard_stage **link = link_to(machine, key);
    *stage = (struct shard_stage){
        .state = SHARD_STAGE_OPEN,
        .opened = machine->state.clock,
        .swaps = machine->databases.swaps,
        .vnode_locks = base_alloc_zero(machine->allocator, vnode_locks_size(machine)),
        .next = *link};
    memcpy(stage->key, key.data, key.size);
    return *link = stage;
}

static void stage_free(struct shard_machine *machine, struct shard_stage *stage)
{
    while (stage->first != NULL)
        shard_stage_unlock(machine, stage);
    *link_to(machine, key_of(stage)) = stage->next;
    base_free(machine->allocator, stage->vnode_locks, vnode_locks_size(machine));
    base_free(machine->allocator, stage, sizeof(*stage));
}

void shard_stage_store(struct shard_run *run, struct shard_stage *stage)
{
    struct shard_stage_key room;
    struct base_bytes key = shard_stage_row_key(run->machine, stage->key, &room);
    uint8_t row[STAGE_ROW_SIZE] = {SHARD_STATE_VERSION, (uint8_t)stage->state};
    if (stage->finished_count == stage->part_count) {
        shard_run_delete(run, key);
        stage_free(run->machine, stage);
        return;
    }
    base_put_le32(row + 2, stage->finished_count);
    base_put_le32(row + 6, stage->part_count);
    base_put_le64(row + 10, stage->opened);
    base_put_le64(row + 18, stage->used);
    base_put_le64(row + 26, stage->swaps);
    base_put_le64(row + 34, stage->tree_token);
    base_put_le64(row + 42, stage->tree_id);
    shard_run_put(run, key, base_bytes_of(row, sizeof(row)));
}

/* ---- Locks ---- */

static uint32_t vnode_of(const struct shard_machine *machine, struct base_bytes key)
{
    return ring_vnode(ring_token(key, machine->config.vnode_bits), machine->config.vnode_bits);
}

enum torc_status shard_stage_lock(struct shard_machine *machine, struct shard_stage *stage,
                                  struct base_bytes row)
{
    struct shard_prepared prepared;
    enum torc_status status = shard_prepared_read(row, &prepared);
    if (status != TORC_OK)
        return status;
    struct shard_staged_part *part = base_alloc(machine->allocator, sizeof(*part));
    *part = (struct shard_staged_part){.hold = {.age = prepared.age, .since = prepared.since},
                                       .size.rows = row.size};
    if (!shard_pattern_keep(machine, stage, part, &prepared)) {
        base_free(machine->allocator, part, sizeof(*part));
        return TORC_DAMAGED;
    }
    txn_participant_stage(machine->participant, &part->hold,
                          shard_prepared_wants(&machine->locks, &prepared), prepared.lock_count);
    struct txn_lock_want lock;
    for (const struct txn_lock *at = NULL; txn_hold_next(&part->hold, &at, &lock);) {
        stage->vnode_locks[vnode_of(machine, lock.key)]++;
        part->size.locks += LOCK_SIZE + lock.key.size;
    }
    stage->size.locks += part->size.locks;
    stage->size.rows += part->size.rows;
    *(stage->first != NULL ? &stage->last->next : &stage->first) = part;
    stage->last = part;
    return TORC_OK;
}

void shard_stage_unlock(struct shard_machine *machine, struct shard_stage *stage)
{
    struct shard_staged_part *part = stage->first;
    struct txn_lock_want lock;
    for (const struct txn_lock *at = NULL; txn_hold_next(&part->hold, &at, &lock);)
        stage->vnode_locks[vnode_of(machine, lock.key)]--;
    txn_participant_unstage(machine->participant, &part->hold);
    shard_pattern_release(machine, stage, part);
    stage->size.locks -= part->size.locks;
    stage->size.rows -= part->size.rows;
    stage->first = part->next;
    base_free(machine->allocator, part, sizeof(*part));
}

/* ---- Ending a stage ---- */

/* Renews or ends a stage, if it is open. `stage` may be NULL. */
static void stage_enter(struct shard_run *run, struct shard_stage *stage,
                        enum shard_stage_state state)
{
    if (stage == NULL || stage->state != SHARD_STAGE_OPEN)
        return;
    stage->state = state;
    stage->used = run->machine->state.clock;
    shard_stage_store(run, stage);
}

/* In a PREPARE the operation only gets the key of its stage locked, and shard_stages_commit does the rest. */
enum torc_status shard_stage_op_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_stage *stage = shard_stage_find(run->machine, op->key);
    uint32_t count = stage == NULL ? 0 : stage->part_count - stage->finished_count;
    shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_INTEGER, .number = count});
    if (run->tentative == NULL)
        stage_enter(run, stage,
                    op->type == WIRE_OP_STAGE_COMMIT  ? SHARD_STAGE_COMMITTED
                    : op->type == WIRE_OP_STAGE_ABORT ? SHARD_STAGE_ABORTED
                                                      : SHARD_STAGE_OPEN);
    return TORC_OK;
}

void shard_stages_commit(struct shard_run *run, const struct shard_prepared *attempt)
{
    struct txn_lock_want lock;
    for (size_t at = 0; shard_prepared_lock_next(attempt->locks, &at, &lock) &&
                        base_key_read(lock.key).kind == BASE_KEY_STAGE;)
        stage_enter(run, shard_stage_find(run->machine, lock.key), SHARD_STAGE_COMMITTED);
}

/* ---- Opening ---- */

static enum torc_status part_load(struct shard_machine *machine, struct shard_stage *stage,
                                  uint32_t index)
{
    struct shard_stage_key room;
    struct store_value row;
    if (store_kv_get(machine->kv, NULL, shard_part_row_key(machine, stage->key, index, &room),
                     &row) != TORC_OK)
        return TORC_DAMAGED;
    enum torc_status status = shard_stage_lock(machine, stage, row.bytes);
    store_value_release(&row);
    return status;
}

static enum torc_status stage_load(struct shard_machine *machine, struct base_bytes state_key,
                                   struct base_bytes row)
{
    struct base_bytes key =
        base_bytes_of(state_key.data + SHARD_KEY_STATE_SIZE, state_key.size - SHARD_KEY_STATE_SIZE);
    enum torc_status status = shard_state_version_check(row, STAGE_ROW_SIZE);
    if (status != TORC_OK)
        return status;
    if (base_key_read(key).kind != BASE_KEY_STAGE || row.data[1] < SHARD_STAGE_OPEN ||
        row.data[1] > SHARD_STAGE_ABORTED)
        return TORC_DAMAGED;
    struct shard_stage *stage = shard_stage_new(machine, key);
    stage->state = (enum shard_stage_state)row.data[1];
    stage->finished_count = base_get_le32(row.data + 2);
    stage->part_count = base_get_le32(row.data + 6);
    stage->opened = base_get_le64(row.data + 10);
    stage->used = base_get_le64(row.data + 18);
    stage->swaps = base_get_le64(row.data + 26);
    stage->tree_token = base_get_le64(row.data + 34);
    stage->tree_id = base_get_le64(row.data + 42);
    for (uint32_t i = stage->finished_count; i < stage->part_count && status == TORC_OK; i++)
        status = part_load(machine, stage, i);
    return status == TORC_OK && stage->first == NULL ? TORC_DAMAGED : status;
}

enum torc_status shard_stages_open(struct shard_machine *machine)
{
    return shard_state_rows_load(machine, STAGE_LETTER, stage_load);
}

void shard_stages_close(struct shard_machine *machine)
{
    while (machine->stages != NULL)
        stage_free(machine, machine->stages);
}

/* ---- Queries ---- */

const struct shard_stage *shard_stages_first(const struct shard_machine *machine)
{
    return machine->stages;
}

const struct shard_stage *shard_stage_in_vnode(const struct shard_machine *machine, uint32_t vnode)
{
    const struct shard_stage *stage = machine->stages;
    while (stage != NULL && stage->vnode_locks[vnode] == 0)
        stage = stage->next;
    return stage;
}

/* Whether the group has voted for the commit of the stage, and does not know the decision. */
static bool is_prepared(const struct shard_machine *machine, const struct shard_stage *stage)
{
    return txn_locks_holder(txn_participant_locks(machine->participant), key_of(stage)) != NULL;
}

bool shard_stages_are_committing(const struct shard_machine *machine)
{
    for (const struct shard_stage *stage = machine->stages; stage != NULL; stage = stage->next) {
        if (stage->state == SHARD_STAGE_COMMITTED || is_prepared(machine, stage))
            return true;
    }
    return false;
}

/* The oldest stage comes first, so a stream of new ones delays none for ever. */
const struct shard_stage *shard_stage_to_finish(const struct shard_machine *machine,
                                                uint64_t abandoned)
{
    const struct shard_stage *oldest = NULL;
    for (const struct shard_stage *stage = machine->stages; stage != NULL; stage = stage->next) {
        bool is_abandoned = stage->used < abandoned && !TORC_MUTANT(STAGE_NEVER_ABANDONED) &&
                            (!is_prepared(machine, stage) || TORC_MUTANT(STAGE_ENDS_PREPARED));
        if ((stage->state != SHARD_STAGE_OPEN || is_abandoned) &&
            (oldest == NULL || stage->opened < oldest->opened))
            oldest = stage;
    }
    return oldest;
}

size_t shard_stage_step_write(uint64_t abandoned, uint8_t *at, size_t capacity)
{
    return shard_internal_write(&(struct wire_op){.type = WIRE_OP_STAGE_STEP, .a = abandoned}, at,
                                capacity);
}
