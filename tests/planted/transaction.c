/* The planted bugs of router/transaction that need code of their own. base/mutant.h says what each
 * does. */
#include "base/mutant.h"
#include "router/transaction/transaction_int.h"
#include "tests/planted/wrap.h"

WRAP(router_statements_take);
struct router_statements wrapped_router_statements_take(const struct router_command_table *table,
                                                        struct base_builder *bytes)
{
    struct router_statements statements = real_router_statements_take(table, bytes);
    for (size_t i = 0; TORC_MUTANT(DATABASE_IGNORED) && i < statements.count; i++)
        statements.list[i].database = 0;
    return statements;
}

WRAP(router_attempt_advance);
void wrapped_router_attempt_advance(struct router_batch *batch)
{
    if (TORC_MUTANT(RERUN_AFTER_UNKNOWN) && batch->failure.type == ROUTER_UNKNOWN) {
        batch->first->deadline_us = router_deadline_us(batch->router);
        router_attempt_free(batch);
        return;
    }
    real_router_attempt_advance(batch);
}

WRAP(router_workspace_run);
const struct wire_result *wrapped_router_workspace_run(struct router_workspace *space,
                                                       const struct wire_op *op,
                                                       uint32_t value_size_max)
{
    struct router_row *row = router_workspace_find(space, op->key);
    if (!TORC_MUTANT(OWN_WRITE_UNSEEN) || wire_op_writes(op->type) || row == NULL ||
        row->now.live || !row->was_live)
        return real_router_workspace_run(space, op, value_size_max);
    struct value_row deleted = row->now;
    row->now = (struct value_row){.live = true, .value = base_builder_bytes(&row->value)};
    const struct wire_result *result = real_router_workspace_run(space, op, value_size_max);
    row->now = deleted;
    return result;
}
