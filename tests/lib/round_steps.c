#include "tests/lib/round_steps.h"

#include <string.h>

#include "lib/base/assert.h"

/* Frees the builder. */
static struct round_step step_of(enum wire_op_type type, uint32_t group, uint64_t number,
                                 struct base_builder *value)
{
    static uint8_t kept[1 << 16];
    size_t size = value->size;
    TORC_ASSERT(size <= sizeof(kept));
    memcpy(kept, value->data, size);
    base_builder_fini(value);
    return (struct round_step){
        {{.type = type, .a = group, .b = number, .value = base_bytes_of(kept, size)}}, 1};
}

struct round_step round_step_prepare(struct round_name round, uint32_t group,
                                     const struct wire_op *ops, uint16_t count)
{
    struct base_builder value = base_builder_empty(base_allocator_system());
    uint8_t positions[2 * ROUND_STEP_OPS_MAX];
    TORC_ASSERT(count <= ROUND_STEP_OPS_MAX);
    for (uint16_t i = 0; i < count; i++)
        base_put_le16(positions + 2 * i, i);
    wire_round_prepare_write(&value,
                             &(struct wire_round_prepare){round.orderer, ROUND_STEP_PATIENCE_MS,
                                                          ROUND_STEP_TIMEOUT_MS, round.deadline,
                                                          base_bytes_of(positions, 2U * count)});
    struct round_step step = step_of(WIRE_OP_ROUND_PREPARE, group, round.number, &value);
    for (uint16_t i = 0; i < count; i++)
        step.ops[step.count++] = ops[i];
    return step;
}

struct round_step round_step_decide(struct round_name round, struct round_choice choice)
{
    struct base_builder value = base_builder_empty(base_allocator_system());
    uint8_t groups[4 * 4], cut[WIRE_ROUND_CUT_SIZE], finished[4 * 8];
    struct wire_round_decision decision = {
        round.deadline, {groups, 0}, {cut, choice.cut_end != 0 ? sizeof(cut) : 0}, {finished, 0}};
    for (size_t i = 0; i < 4 && choice.groups[i] != 0; i++, decision.groups.size += 4)
        base_put_le32(groups + 4 * i, choice.groups[i]);
    for (size_t i = 0; i < 4 && choice.finished[i] != 0; i++, decision.finished.size += 8)
        base_put_le64(finished + 8 * i, choice.finished[i]);
    base_put_le16(cut, choice.cut_first);
    base_put_le16(cut + 2, choice.cut_end);
    wire_round_decision_write(&value, &decision);
    return step_of(WIRE_OP_ROUND_DECIDE, round.orderer, round.number, &value);
}

struct round_step round_step_commit(struct round_name round, uint32_t group, struct base_bytes list)
{
    struct base_builder value = base_builder_empty(base_allocator_system());
    base_put_le32(base_builder_grow(&value, 4), round.orderer);
    base_builder_append(&value, list);
    return step_of(WIRE_OP_ROUND_COMMIT, group, round.number, &value);
}
