#include "router/transaction/pipeline.h"

#include "router/transaction/commit/direct.h"
#include "router/transaction/commit/round.h"

enum { LOOKED_COUNT_MAX = 32 };

/* Skips the calls of commands that got their replies at once. */
static struct router_transaction *next_of(const struct router_transaction *transaction)
{
    const struct router_call *call = transaction->call->next;
    while (call != NULL && call->finished)
        call = call->next;
    return call != NULL && call->type == transaction->call->type ? call->work : NULL;
}

struct router_transaction *router_pipeline_next(const struct router_transaction *transaction)
{
    struct router_transaction *next = next_of(transaction);
    return next != NULL && next->is_pipelined ? next : NULL;
}

bool router_pipeline_mixes(const struct router *router, const struct router_transaction *first)
{
    bool writes = false, spans = false;
    const struct router_transaction *at = first;
    for (size_t count = 0; at != NULL && count < LOOKED_COUNT_MAX; count++, at = next_of(at)) {
        if (!router_round_admits(router, at))
            return false;
        writes |= (at->traits & ROUTER_WRITES) != 0;
        for (size_t i = 0; i < at->claim_count; i++)
            spans |= at->claims[i].group != first->claims[0].group;
    }
    return writes && spans && first->claim_count > 0;
}

struct router_pipeline_plan router_pipeline_plan(const struct router *router,
                                                 struct router_transaction *first, size_t count_max)
{
    struct router_pipeline_plan plan = {.fits_round = true};
    struct router_transaction *at;
    size_t size = 0;
    unsigned traits = 0;
    uint32_t group = 0;
    bool spans = false;
    for (at = first; at != NULL && plan.count < count_max && size < ROUTER_BATCH_SIZE_MAX;
         at = router_pipeline_next(at)) {
        plan.count++;
        plan.fits_round &= router_round_admits(router, at);
        size += at->statements.bytes.size;
        traits |= at->traits;
        plan.only_reads = traits == 0 && at->call->next == NULL;
        if (at->claim_count > 0) {
            spans |= group != 0 && at->claims[0].group != group;
            group = at->claims[0].group;
        }
    }
    bool is_direct = router_direct_runs(traits, plan.count),
         locks = (traits & ROUTER_WRITES) != 0 && spans;
    at = first;
    for (size_t i = 0; i < plan.count; i++, at = router_pipeline_next(at)) {
        at->takes_turns |= locks || !is_direct;
        at->writes_to_shards = locks && is_direct;
    }
    return plan;
}

/* ---- Failures ---- */

/* A shard refuses by the kind of an operation, whatever its key. But the options of some commands decide whether they
 * add data, so a full disk counts only for commands that always may. */
static bool refuses_all_such(const struct router_command *command,
                             const struct router_outcome *failure)
{
    if (failure->type != ROUTER_REFUSED)
        return false;
    return failure->status == TORC_LOADING ||
           (failure->status == TORC_FULL && (command->flags & ROUTER_FLAG_DENYOOM) != 0);
}

struct router_outcome router_pipeline_no_leader(const struct router_transaction *transaction)
{
    return (struct router_outcome){.type = ROUTER_NOTHING_DONE,
                                   .reason = "no leader was found",
                                   .group = transaction->claims[0].group};
}

/* A command without an effect needs no place in the order. And it was under way when the shard failed the first one. */
void router_pipeline_share_failure(struct router *router, const struct router_transaction *failed,
                                   const struct router_outcome *failure)
{
    const struct router_command *command = failed->call->command;
    uint32_t group = failed->claims[0].group;
    bool is_refused = refuses_all_such(command, failure);
    const struct router_outcome late = router_pipeline_no_leader(failed);
    if (group == 0 || (!is_refused && !router_transaction_lacks_leader(router, failed)))
        return;
    for (struct router_transaction *at = router_pipeline_next(failed), *next; at != NULL;
         at = next) {
        next = router_pipeline_next(at);
        if (at->batch == NULL && at->claims[0].group == group &&
            (is_refused ? at->call->command == command : at->deadline_us <= router->now_us))
            router_transaction_fail(router, at, is_refused ? failure : &late);
        else if (at->batch == NULL) /* The cause of its last retry is found. */
            at->batch_count_max = ROUTER_PIPELINED_COUNT_MAX;
    }
}
