/*
 * Decides where the iterations of an entry get their rows: those of CLEAR, of a move's DELETE and of the
 * first count. See shard/machine/memory/lookahead.h.
 */
#include "shard/machine/state/state_int.h"

/* FLUSHALL reaches all groups of a node at once, and each may read megabytes. So they take turns. */
enum { LOOKAHEADS_MAX = 4 };

static bool node_has_room(const struct shard_machine *machine)
{
    const uint32_t *count = machine->config.lookahead_count;
    return count == NULL || *count < LOOKAHEADS_MAX;
}

struct shard_merge shard_run_merge(const struct shard_run *run)
{
    const struct shard_machine *machine = run->machine;
    return (struct shard_merge){.allocator = machine->allocator,
                                .kv = machine->kv,
                                .batch = run->batch,
                                .lookahead = run->batch != NULL ? machine->lookahead : NULL};
}

bool shard_needs_merge(struct shard_needs *needs, struct shard_merge *ret_merge)
{
    struct shard_machine *machine = needs->machine;
    if (needs->batch == NULL) /* A prefetch: earlier entries may still change the rows. */
        return false;
    if (machine->lookahead == NULL) {
        machine->wants_lookahead = !node_has_room(machine);
        if (machine->unwritten || machine->wants_lookahead) {
            needs->is_missing = true;
            return false;
        }
        machine->lookahead = shard_lookahead_new(machine->allocator, machine->kv);
        if (machine->config.lookahead_count != NULL)
            (*machine->config.lookahead_count)++;
    }
    /* An entry may have thousands of CLEARs, but it runs only as many as its limit of work allows. */
    if (shard_lookahead_size(machine->lookahead) >= SHARD_WORK_MAX)
        return false;
    *ret_merge = (struct shard_merge){.allocator = machine->allocator,
                                      .kv = machine->kv,
                                      .lookahead = machine->lookahead,
                                      .never_waits = true};
    return true;
}

bool shard_machine_looks_ahead(const struct shard_machine *machine)
{
    if (machine->lookahead != NULL)
        return shard_lookahead_is_waiting(machine->lookahead);
    return machine->wants_lookahead && !node_has_room(machine);
}

void shard_machine_drop_lookahead(struct shard_machine *machine)
{
    machine->wants_lookahead = false;
    if (machine->lookahead == NULL)
        return;
    shard_lookahead_free(machine->lookahead);
    machine->lookahead = NULL;
    if (machine->config.lookahead_count != NULL)
        (*machine->config.lookahead_count)--;
}
