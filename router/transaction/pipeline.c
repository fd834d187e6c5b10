#include "router/transaction/pipeline.h"

#include "lib/base/hash.h"
#include "router/transaction/commit/direct.h"

/* Pipelines to the same groups share a commit. Among many groups, two pipelines would rarely have the same ones. So all
 * pipelines with more groups than this share their commits. */
enum { GROUPS_MAX = 4 };

struct outline {
    uint32_t groups[GROUPS_MAX + 1];
    size_t group_count, count;
    unsigned traits;
};

/* Skips the calls of commands that got their replies at once. */
struct router_transaction *router_pipeline_next(const struct router_transaction *transaction)
{
    const struct router_call *call = transaction->call->next;
    while (call != NULL && call->finished)
        call = call->next;
    if (call == NULL || call->type != transaction->call->type)
        return NULL;
    struct router_transaction *next = call->work;
    return next->is_pipelined ? next : NULL;
}

static void outline_add(struct outline *outline, const struct router_transaction *transaction)
{
    outline->count++;
    outline->traits |= transaction->traits;
    if (transaction->claim_count == 0 || outline->group_count > GROUPS_MAX)
        return;
    size_t i = 0;
    while (i < outline->group_count && outline->groups[i] != transaction->claims[0].group)
        i++;
    outline->groups[i] = transaction->claims[0].group;
    outline->group_count += i == outline->group_count;
}

/* The same sum as for a single transaction (scheduler.c), so that an MSET can share the commit too. */
static uint64_t company_of(const struct outline *outline)
{
    uint64_t hash = 0;
    if (outline->group_count > GROUPS_MAX)
        return UINT64_MAX;
    for (size_t i = 0; i < outline->group_count; i++)
        hash += base_hash(base_bytes_of(&outline->groups[i], sizeof(outline->groups[i])));
    return hash;
}

size_t router_pipeline_plan(struct router_transaction *first)
{
    struct outline outline = {.count = 0};
    size_t count_max = router_transaction_batch_max(first), size = 0;
    struct router_transaction *at;
    for (at = first; at != NULL && outline.count < count_max && size < ROUTER_BATCH_SIZE_MAX;
         at = router_pipeline_next(at)) {
        outline_add(&outline, at);
        size += at->statements.bytes.size;
    }
    bool is_direct = router_direct_runs(outline.traits, outline.count);
    bool locks = (outline.traits & ROUTER_WRITES) != 0 && outline.group_count > 1;
    uint64_t company = locks && is_direct ? company_of(&outline) : 0;
    at = first;
    for (size_t i = 0; i < outline.count; i++, at = router_pipeline_next(at)) {
        at->takes_turns |= locks || !is_direct;
        at->company = company;
    }
    return outline.count;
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
