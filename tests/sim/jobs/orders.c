#include "tests/sim/jobs/orders.h"

#include <string.h>

#include "lib/base/hash.h"
#include "lib/base/hash_table.h"
#include "tests/sim/jobs/naive.h"

enum { TRIES_MAX = 100000 };

struct search {
    const struct base_allocator *allocator;
    const struct orders_step *steps;
    size_t count;
    bool *is_placed;
    struct base_hash_table seen; /* Hashes of the placed steps together with the model. */
    uint64_t tries;
    size_t stuck;
};

/* Returns the step that was answered first among those without a place, or `count`. */
static size_t most_urgent(const struct search *search)
{
    size_t found = search->count;
    for (size_t i = 0; i < search->count; i++) {
        if (!search->is_placed[i] && search->steps[i].outcome == HISTORY_OK &&
            (found == search->count || search->steps[i].heard < search->steps[found].heard))
            found = i;
    }
    return found;
}

static bool is_behind_own_step(const struct search *search, size_t index)
{
    const struct orders_step *step = &search->steps[index];
    for (size_t i = 0; i < index && step->outcome == HISTORY_OK; i++) {
        const struct orders_step *other = &search->steps[i];
        if (!search->is_placed[i] && other->outcome == HISTORY_OK &&
            other->client == step->client && (other->keys & step->keys) != 0)
            return true;
    }
    return false;
}

/* An SPOP whose reply nobody has heard may have taken any member. */
static uint32_t choice_count(const struct orders_step *step, const struct naive *model)
{
    const char *spop = step->outcome == HISTORY_OK || step->commands.size == 0
                           ? NULL
                           : strstr((const char *)step->commands.data, "SPOP ");
    if (spop == NULL)
        return 1;
    /* Earlier commands of the step may have brought members from the other keys, or their own. */
    uint32_t count = (uint32_t)(spop - (const char *)step->commands.data) / 5 + 1;
    for (int i = 0; i < NAIVE_KEYS; i++)
        count += (uint32_t)model->keys[i].count;
    return count;
}

static bool is_new(struct search *search, uint64_t hash)
{
    struct base_hash_search known = base_hash_table_search(&search->seen, hash);
    if (base_hash_search_next(&known))
        return false;
    base_hash_table_add(&search->seen, hash, base_hash_number(hash));
    return true;
}

static bool rest_place(struct search *search, const struct naive *model, uint64_t placed);

/* Tries the step as the next one. `placed` is a hash of the set of the steps before it. */
/* NOLINTNEXTLINE(misc-no-recursion): each call places one step. */
static bool step_place(struct search *search, const struct naive *model, uint64_t placed,
                       size_t index)
{
    const struct orders_step *step = &search->steps[index];
    struct naive_step run = {(const char *)step->commands.data, (const char *)step->reply.data,
                             step->ticket, 0 /* choice */};
    struct naive *after = base_alloc(search->allocator, sizeof(*after));
    bool is_found = false;
    placed ^= base_hash(base_bytes_of(&index, sizeof(index)));
    for (; run.choice < choice_count(step, model) && !is_found; run.choice++) {
        search->tries++;
        naive_copy(after, model);
        if (!naive_run(after, &run))
            continue;
        /* A step that changes nothing here, and need not come at all, is better kept for later. */
        uint64_t hash = naive_hash(after);
        if ((step->outcome != HISTORY_OK && hash == naive_hash(model)) ||
            !is_new(search, hash ^ placed))
            continue;
        search->is_placed[index] = true;
        is_found = rest_place(search, after, placed);
        search->is_placed[index] = false;
    }
    base_free(search->allocator, after, sizeof(*after));
    return is_found;
}

/* NOLINTNEXTLINE(misc-no-recursion): each call places one step. */
static bool rest_place(struct search *search, const struct naive *model, uint64_t placed)
{
    static const enum history_outcome outcomes[] = {HISTORY_OK, HISTORY_UNKNOWN};
    size_t urgent = most_urgent(search);
    if (urgent == search->count)
        return true;
    uint64_t until = search->steps[urgent].heard;
    if (search->stuck == search->count || until > search->steps[search->stuck].heard)
        search->stuck = urgent;
    for (size_t pass = 0; pass < sizeof(outcomes) / sizeof(outcomes[0]); pass++) {
        for (size_t i = 0;
             i < search->count && search->steps[i].asked < until && search->tries < TRIES_MAX;
             i++) {
            if (!search->is_placed[i] && search->steps[i].outcome == outcomes[pass] &&
                !is_behind_own_step(search, i) && step_place(search, model, placed, i))
                return true;
        }
    }
    return false;
}

enum orders_verdict orders_search(const struct base_allocator *allocator,
                                  const struct orders_step *steps, size_t count, size_t *ret_stuck)
{
    static const struct naive empty;
    struct search search = {allocator,
                            steps,
                            count,
                            .is_placed = base_alloc_zero(allocator, count + 1),
                            .seen = base_hash_table_empty(allocator),
                            .stuck = count};
    bool is_found = rest_place(&search, &empty, 0 /* placed */);
    base_free(allocator, search.is_placed, count + 1);
    base_hash_table_fini(&search.seen);
    *ret_stuck = search.stuck;
    return is_found ? ORDERS_FOUND : search.tries < TRIES_MAX ? ORDERS_NONE : ORDERS_UNDECIDED;
}
