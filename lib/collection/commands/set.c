/*
 * lib/collection/commands/set -- commands that change one set, or move a member to another.
 */
#include "lib/collection/commands/commands_int.h"

/* A member that is there already is not written again, so that WATCH sees no change. */
static bool member_add(struct collection *set, struct base_bytes name)
{
    struct collection_element member = {.name = name};
    return !collection_element_find(set, name, &member) && collection_element_put(set, member);
}

void collection_sadd(struct collection_run *run)
{
    struct collection *set = collection_key_to_fill(run, 1, BASE_TYPE_SET);
    uint64_t count = 0;
    for (size_t i = 2; set != NULL && i < run->arg_count; i++)
        count += member_add(set, run->args[i]);
    collection_reply_count(run, count);
}

void collection_spop(struct collection_run *run)
{
    int64_t count = 1;
    if (run->arg_count > 3)
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    else if (run->arg_count == 3)
        (void)collection_at_least(run, 2, 0, COLLECTION_NOT_POSITIVE, &count);
    struct collection *set = run->has_failed ? NULL : collection_key(run, 1, BASE_TYPE_SET);
    if (set == NULL)
        return;
    uint64_t total = collection_count(set),
             taken = (uint64_t)count < total ? (uint64_t)count : total;
    if (run->arg_count == 3)
        (void)collection_reply_list(run, COLLECTION_SET, taken);
    else if (total == 0)
        collection_reply(run, COLLECTION_NULL);
    if (taken == total)
        collection_pop_range(run, set, false /* is_from_end */, total, COLLECTION_NAMES);
    else
        collection_reply_sample(run, set, taken, COLLECTION_NAMES, true /* removes */);
}

void collection_smove(struct collection_run *run)
{
    struct collection *from = collection_key(run, 1, BASE_TYPE_SET);
    struct collection *to =
        from != NULL && collection_exists(from) ? collection_key(run, 2, BASE_TYPE_SET) : NULL;
    struct collection_element member;
    bool exists = to != NULL && collection_element_find(from, run->args[3], &member);
    if (exists && from != to) {
        (void)collection_element_remove(from, run->args[3]);
        (void)member_add(collection_key_to_fill(run, 2, BASE_TYPE_SET), run->args[3]);
    }
    collection_reply_integer(run, exists);
}
