/*
 * Locks patterns for transactions that list keys (docs/understand/long-transactions.md#transactions-that-list-keys).
 *
 * While a stage has locked a pattern, no other transaction or request creates, changes or deletes a matching key, no
 * such key expires, and the vnodes of the lock stay in the group. So every walk finds the same keys there.
 *
 * The lock does not wait for prepared attempts, or steady transactions would starve it. That is safe because a walk
 * waits for them. A vnode that arrives later is not covered: a client may have seen one of its keys expire in the old
 * group, and the earlier time of this lock would bring the key back.
 */
#include "lib/base/mutant.h"
#include "lib/wire/cover.h"
#include "shard/machine/locks/stages_int.h"

/* A stage whose locks take more memory counts as having a matching key. It may have a million locks, and a leader looks
 * at each waiting part again and again. Replicas apply entries by this number. */
enum { SEARCHED_LOCKS_SIZE_MAX = 256 << 10 };

/* ---- The operation ---- */

enum torc_status shard_pattern_op_run(struct shard_run *run, const struct wire_op *op)
{
    const struct shard_machine *machine = run->machine;
    uint32_t count = shard_vnode_count(machine);
    size_t size = wire_cover_size(count);
    uint8_t *cover = base_alloc(machine->allocator, size);
    wire_cover_write(cover, 0 /* first token */, count);
    wire_cover_add(cover, ring_vnode(base_key_token(op->key), machine->config.vnode_bits));
    for (uint32_t vnode = 0;
         op->a == 0 && vnode < count && shard_vnode_next_owned(machine, vnode, &vnode); vnode++)
        wire_cover_add(cover, vnode);
    shard_answer_result(
        run, &(struct wire_result){.kind = WIRE_RESULT_BYTES, .bytes = base_bytes_of(cover, size)});
    base_free(machine->allocator, cover, size);
    return TORC_OK;
}

struct base_bytes shard_pattern_cover(const struct wire_request *rest, struct base_bytes answer)
{
    struct wire_answer read;
    struct wire_result result = {.bytes = base_bytes_text("")};
    if (rest->ops.data[0] != WIRE_OP_LOCK_PATTERN)
        return result.bytes;
    enum torc_status status = wire_answer_read(answer, &read);
    TORC_ASSERT(status == TORC_OK && read.result_count == 2);
    for (size_t cursor = 0; wire_result_next(&read, &cursor, &result);)
        continue;
    return result.bytes;
}

/* ---- The vnodes of a lock ---- */

bool shard_pattern_keep(struct shard_machine *machine, struct shard_stage *stage,
                        struct shard_staged_part *part, const struct shard_prepared *row)
{
    struct base_bytes bytes = row->answer;
    struct txn_lock_want lock;
    struct wire_cover cover;
    if (bytes.size == 0)
        return true;
    if (row->lock_count != 1 || !shard_prepared_lock_next(row->locks, &(size_t){0}, &lock) ||
        lock.mode != TXN_LOCK_SHARED || !base_key_is_pattern(lock.key) ||
        wire_cover_read(&bytes, &cover) != TORC_OK || bytes.size != 0 ||
        cover.count != shard_vnode_count(machine))
        return false;
    part->hold.vnodes = part->vnodes = base_alloc(machine->allocator, cover.count * sizeof(bool));
    for (uint32_t vnode = 0; vnode < cover.count; vnode++) {
        part->vnodes[vnode] = wire_cover_has(&cover, vnode);
        stage->vnode_locks[vnode] += part->vnodes[vnode];
    }
    return true;
}

void shard_pattern_release(struct shard_machine *machine, struct shard_stage *stage,
                           struct shard_staged_part *part)
{
    uint32_t count = shard_vnode_count(machine);
    if (part->vnodes == NULL)
        return;
    for (uint32_t vnode = 0; vnode < count; vnode++)
        stage->vnode_locks[vnode] -= part->vnodes[vnode];
    base_free(machine->allocator, part->vnodes, count * sizeof(bool));
}

/* ---- Conflicts ---- */

static bool stage_meets(const struct shard_stage *stage, struct base_pattern pattern)
{
    struct txn_lock_want lock;
    if (stage->size.locks > SEARCHED_LOCKS_SIZE_MAX)
        return true;
    for (const struct shard_staged_part *part = stage->first; part != NULL; part = part->next) {
        for (const struct txn_lock *at = NULL; txn_hold_next(&part->hold, &at, &lock);) {
            if (base_pattern_meets(pattern, lock.key))
                return true;
        }
    }
    return false;
}

const struct txn_hold *shard_pattern_other_holder(const struct shard_machine *machine,
                                                  struct base_bytes key, const struct txn_age *age)
{
    const struct txn_hold *oldest = NULL;
    for (const struct shard_stage *stage = machine->stages; stage != NULL; stage = stage->next) {
        const struct txn_hold *hold = &stage->first->hold;
        if (txn_age_compare(&hold->age, age) != 0 &&
            (oldest == NULL || txn_age_compare(&hold->age, &oldest->age) < 0) &&
            stage_meets(stage, base_key_pattern(key)) && !TORC_MUTANT(PATTERN_SHARED))
            oldest = hold;
    }
    return oldest;
}
