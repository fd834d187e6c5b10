#include "tests/lib/history/check.h"

#include "lib/base/assert.h"
#include "tests/lib/history/tried.h"

/*
 * The search builds an order of the operations step by step. An operation that already has its
 * place in this order is called placed. A configuration consists of the placed operations and the
 * state after them. The next operation may be any that started before the first end of an operation
 * that is not placed yet. To find these, the search keeps a list of all starts and ends in the
 * order of time. When it places an operation, it removes its two events from the list. When it
 * backtracks, it puts them back.
 *
 * Five rules leave out attempts that cannot change the result:
 *
 * R1, harmless reads. An answered operation that never changes the value, fits the state and leaves
 * it equal is placed at once, and the search tries no alternative. Reason: if the rest can follow
 * in some order with this operation in it, the rest can also follow without it.
 *
 * R2, lost values. The value must not change while an answered operation that is not placed
 * requires it and no remaining operation can produce it again: that operation could never be
 * placed. If the remaining operations can only let the value grow, it must also not change to one
 * that cannot grow to a value that is still required.
 *
 * R3, blocks. A plain write of X that fits every value is placed at once, without alternative,
 * under three conditions. R1 can place all operations that still require X right after it. No
 * remaining operation requires the present value. All remaining operations are plain. Reason: in
 * any valid order of the remaining operations, this write and its reads can stand together as a
 * block. After the block comes a write that fits every value, or the end, so the rest stays valid
 * without the block. And the block can move to the front, because the operation that was first
 * there followed a value that nobody requires, so it fits every value too.
 *
 * R4, useful unknowns. An unknown operation is tried only where it changes the state, and only if a
 * remaining operation requires the new value or is not plain. Otherwise it might as well never have
 * happened. Of several equal unknown operations, the search uses the one that started first.
 *
 * R5, subsets. A configuration fails if an earlier one failed that had the same placed answered
 * operations, the same state and only some of its placed unknown operations. Everything that could
 * follow here could have followed there (tried.h).
 */

enum { NONE = UINT32_MAX, HEAD = 0 };

/* An operation in the search. Answered operations come first, ordered by start, then the unknown
 * ones. */
struct item {
    const struct history_op *op;
    struct history_profile profile;
    /* For an operation that produces HISTORY_ANY: the required values that it might leave. */
    uint32_t *may_produce;
    size_t may_produce_count, may_produce_capacity;
    uint32_t invoke_event;
    uint32_t return_event; /* For answered operations. */
    /* For unknown operations: the last equal one that started before, or NONE. */
    uint32_t equal_before;
    bool placed;
};

struct event {
    uint64_t time;
    uint32_t item;
    bool is_return;
    uint32_t invoked_before; /* Answered operations that started before this event. */
    /* Links of the list of events of answered operations that are not placed. */
    uint32_t next, previous;
};

struct frame {
    uint32_t item;
    bool forced; /* Placed by R1 or R3: there is no alternative to try. */
    struct history_state before;
};

/* Counts, per value, the operations that are not placed and require or could produce it. Covers
 * only values that existed when the search began. */
struct tally {
    uint32_t required;            /* By answered operations. */
    uint32_t required_by_unknown; /* By unknown operations. */
    uint32_t produced;
};

struct search {
    const struct base_allocator *allocator;
    const struct history_model *model;
    struct history *history;
    const struct history_bounds *bounds;

    struct item *items;
    uint32_t answered_count, item_count;
    struct event *events; /* events[HEAD] holds both ends of the list. */
    uint32_t event_count;
    struct frame *stack;
    uint32_t depth, answered_placed;
    struct history_state state;

    struct tally *tallies;
    uint32_t tally_count;
    uint32_t changing[HISTORY_ORDERS]; /* Remaining operations that change the value, by `grows`. */
    uint32_t not_plain;                /* Remaining operations that are not plain. */

    struct history_tried tried;
    uint64_t *answered_bits, *unknown_bits;
    size_t values_bytes_before;

    size_t *best;
    uint32_t best_depth, best_answered;
    struct history_state best_state;
    uint32_t best_unplaced, best_requiring;
    uint64_t step_count;
};

struct history_bounds history_bounds_default(void)
{
    return (struct history_bounds){.steps_max = 400 * 1000 * 1000, .bytes_max = (size_t)1 << 29};
}

/* ---- Tallies ---- */

static void tally_change(struct search *search, const struct item *item, uint32_t change)
{
    const struct history_profile *profile = &item->profile;
    if (profile->needs < search->tally_count) {
        struct tally *tally = &search->tallies[profile->needs];
        if (item->op->outcome == HISTORY_UNKNOWN)
            tally->required_by_unknown += change;
        else
            tally->required += change;
    }
    if (profile->produces < search->tally_count)
        search->tallies[profile->produces].produced += change;
    for (size_t i = 0; i < item->may_produce_count; i++)
        search->tallies[item->may_produce[i]].produced += change;
    if (profile->produces != HISTORY_SAME)
        search->changing[profile->grows] += change;
    if (!profile->plain)
        search->not_plain += change;
}

static struct tally tally_of(const struct search *search, uint32_t value)
{
    /* The search itself created this value, so no answer contains it. */
    if (value >= search->tally_count)
        return (struct tally){0};
    return search->tallies[value];
}

/* ---- Placing operations and backtracking ---- */

static void bit_flip(uint64_t *bits, uint32_t at)
{
    bits[at / 64] ^= UINT64_C(1) << at % 64;
}

static void event_remove(struct search *search, uint32_t at)
{
    struct event *event = &search->events[at];
    search->events[event->previous].next = event->next;
    search->events[event->next].previous = event->previous;
}

static void event_restore(struct search *search, uint32_t at)
{
    struct event *event = &search->events[at];
    search->events[event->previous].next = at;
    search->events[event->next].previous = at;
}

static void push(struct search *search, uint32_t at, bool forced, const struct history_state *after)
{
    struct item *item = &search->items[at];
    TORC_ASSERT(!item->placed);
    search->stack[search->depth++] = (struct frame){at, forced, search->state};
    search->state = *after;
    item->placed = true;
    tally_change(search, item, UINT32_MAX /* Minus one. */);
    if (at < search->answered_count) {
        bit_flip(search->answered_bits, at);
        search->answered_placed++;
        event_remove(search, item->return_event);
        event_remove(search, item->invoke_event);
    } else {
        bit_flip(search->unknown_bits, at - search->answered_count);
    }
}

static struct frame pop(struct search *search)
{
    TORC_ASSERT(search->depth > 0);
    struct frame frame = search->stack[--search->depth];
    struct item *item = &search->items[frame.item];
    search->state = frame.before;
    item->placed = false;
    tally_change(search, item, 1);
    if (frame.item < search->answered_count) {
        bit_flip(search->answered_bits, frame.item);
        search->answered_placed--;
        event_restore(search, item->invoke_event);
        event_restore(search, item->return_event);
    } else {
        bit_flip(search->unknown_bits, frame.item - search->answered_count);
    }
    return frame;
}

/* ---- Candidates for the next place ---- */

/* Returns the first end of an operation that is not placed. Operations that started before it may
 * come next. */
static uint32_t first_return(const struct search *search)
{
    uint32_t at = search->events[HEAD].next;
    while (!search->events[at].is_return)
        at = search->events[at].next;
    return at;
}

static bool fits(struct search *search, const struct item *item, struct history_state *ret_after)
{
    if (item->profile.needs != HISTORY_ANY && item->profile.needs != search->state.value)
        return false;
    search->step_count++;
    return search->model->step(&search->history->values, &search->state, item->op, ret_after);
}

static bool states_equal(const struct history_state *a, const struct history_state *b)
{
    return a->value == b->value && a->version == b->version;
}

/* Returns true if the tally of `value` counts this operation as one that could produce it. */
static bool item_counts_for(const struct search *search, const struct item *item, uint32_t value)
{
    if (item->profile.produces == HISTORY_ANY)
        return search->model->may_produce(&search->history->values, item->op, value);
    return item->profile.produces == value;
}

/* Returns true if the remaining operations can only let the value grow, in this order. */
static bool only_growing(const struct search *search, enum history_order order)
{
    for (unsigned other = 0; other < HISTORY_ORDERS; other++) {
        if (other != order && search->changing[other] > 0)
            return false;
    }
    return order != HISTORY_BY_NOTHING;
}

/* Returns true if the value can no longer grow to what a remaining answered operation other than
 * `item` requires. Looks only at the earliest such operation. */
static bool outgrows_required(const struct search *search, const struct item *item, uint32_t value)
{
    const struct event *events = search->events;
    for (uint32_t at = events[HEAD].next; at != HEAD; at = events[at].next) {
        const struct item *other = &search->items[events[at].item];
        if (other != item && other->profile.needs != HISTORY_ANY)
            return !search->model->may_grow(&search->history->values, item->profile.grows, value,
                                            other->profile.needs);
    }
    return false;
}

/* R2: returns true if the change from the present value to `value_after` makes it impossible to
 * place some remaining operation. */
static bool loses_required_value(const struct search *search, const struct item *item,
                                 uint32_t value_after)
{
    uint32_t value = search->state.value;
    if (value == value_after)
        return false;
    bool item_requires = item->profile.needs == value && item->op->outcome != HISTORY_UNKNOWN;
    struct tally tally = tally_of(search, value);
    bool required = tally.required > item_requires;
    if (only_growing(search, item->profile.grows))
        return required || outgrows_required(search, item, value_after);
    return required && tally.produced == item_counts_for(search, item, value);
}

/* R3: returns true if this write goes first, without alternative. */
static bool write_goes_first(const struct search *search, const struct item *item)
{
    const struct history_profile *profile = &item->profile;
    if (!profile->plain || profile->needs != HISTORY_ANY ||
        profile->produces >= search->tally_count || search->not_plain > 0)
        return false;
    struct tally present = tally_of(search, search->state.value);
    if (present.required > 0 || present.required_by_unknown > 0)
        return false;
    struct tally written = search->tallies[profile->produces];
    if (written.required_by_unknown > 0)
        return false;
    uint32_t reader_count = 0;
    for (uint32_t at = search->events[HEAD].next; !search->events[at].is_return;
         at = search->events[at].next) {
        const struct history_profile *other = &search->items[search->events[at].item].profile;
        reader_count += other->needs == profile->produces && other->produces == HISTORY_SAME;
    }
    return written.required == reader_count;
}

/* Returns the operation that R1 or R3 places next, or NONE. */
static uint32_t forced_next(struct search *search, struct history_state *ret_after)
{
    const struct event *events = search->events;
    for (uint32_t at = events[HEAD].next; !events[at].is_return; at = events[at].next) {
        const struct item *item = &search->items[events[at].item];
        if (item->profile.produces == HISTORY_SAME && fits(search, item, ret_after) &&
            states_equal(ret_after, &search->state))
            return events[at].item;
    }
    for (uint32_t at = events[HEAD].next; !events[at].is_return; at = events[at].next) {
        const struct item *item = &search->items[events[at].item];
        if (write_goes_first(search, item) && fits(search, item, ret_after))
            return events[at].item;
    }
    return NONE;
}

/* R4: returns true if a remaining operation may need the value that this unknown operation
 * leaves. */
static bool is_useful(const struct search *search, const struct item *item, uint32_t value_after)
{
    struct tally tally = tally_of(search, value_after);
    return tally.required > 0 || tally.required_by_unknown > 0 ||
           search->not_plain > !item->profile.plain;
}

static uint32_t unknown_next(struct search *search, uint32_t from, struct history_state *ret_after)
{
    uint32_t horizon = first_return(search);
    for (uint32_t at = from; at < search->item_count; at++) {
        const struct item *item = &search->items[at];
        if (item->placed || item->invoke_event > horizon)
            continue;
        if (item->equal_before != NONE && !search->items[item->equal_before].placed)
            continue;
        if (fits(search, item, ret_after) && !states_equal(ret_after, &search->state) &&
            !loses_required_value(search, item, ret_after->value) &&
            is_useful(search, item, ret_after->value))
            return at;
    }
    return NONE;
}

/* Returns the next candidate among the answered operations. Candidates are tried in the order in
 * which they returned, because what returned early mostly took effect early. Considers only those
 * that returned after the event `after_return`. Returns NONE if there is none. */
static uint32_t answered_next(struct search *search, uint32_t after_return,
                              struct history_state *ret_after)
{
    const struct event *events = search->events;
    uint32_t best = NONE;
    struct history_state after;
    for (uint32_t at = events[HEAD].next; !events[at].is_return; at = events[at].next) {
        const struct item *item = &search->items[events[at].item];
        if (item->return_event <= after_return ||
            (best != NONE && item->return_event > search->items[best].return_event))
            continue;
        if (fits(search, item, &after) && !loses_required_value(search, item, after.value)) {
            best = events[at].item;
            *ret_after = after;
        }
    }
    return best;
}

/* Returns the candidate to try after `last` in this configuration (NONE: the first one), or
 * NONE. */
static uint32_t choice_next(struct search *search, uint32_t last, struct history_state *ret_after)
{
    if (last != NONE && last >= search->answered_count)
        return unknown_next(search, last + 1, ret_after);
    uint32_t after_return = last == NONE ? 0 : search->items[last].return_event;
    uint32_t next = answered_next(search, after_return, ret_after);
    return next != NONE ? next : unknown_next(search, search->answered_count, ret_after);
}

/* ---- Configurations already tried ---- */

static bool already_tried(struct search *search)
{
    /* The list of events determines the set of placed answered operations. Every operation before
     * the first in the list is placed, and none is that started after the first end. */
    uint32_t first = search->events[search->events[HEAD].next].item;
    uint32_t end = search->events[first_return(search)].invoked_before;
    struct history_configuration configuration = {
        .state = search->state,
        .answered_begin = first / 64,
        .answered_end = (end + 63) / 64,
        .answered_bits = search->answered_bits,
        .unknown_bits = search->unknown_bits,
    };
    return !history_tried_add(&search->tried, &configuration);
}

/* ---- The search ---- */

/* Returns the first remaining answered operation that requires the present value, or NONE. */
static uint32_t first_requiring(const struct search *search)
{
    const struct event *events = search->events;
    for (uint32_t at = events[HEAD].next; at != HEAD; at = events[at].next) {
        if (search->items[events[at].item].profile.needs == search->state.value)
            return events[at].item;
    }
    return NONE;
}

static void save_best(struct search *search)
{
    if (search->best_unplaced != NONE && search->answered_placed <= search->best_answered)
        return;
    search->best_answered = search->answered_placed;
    search->best_depth = search->depth;
    search->best_state = search->state;
    search->best_requiring = first_requiring(search);
    search->best_unplaced = NONE;
    if (search->answered_placed < search->answered_count)
        search->best_unplaced = search->events[first_return(search)].item;
    for (uint32_t i = 0; i < search->depth; i++) {
        const struct history_op *op = search->items[search->stack[i].item].op;
        search->best[i] = (size_t)(op - search->history->ops);
    }
}

/* Removes operations from the order until one of them has an alternative. Returns false if none
 * has. */
static bool backtrack(struct search *search, uint32_t *ret_item, struct history_state *ret_after)
{
    save_best(search);
    while (search->depth > 0) {
        struct frame frame = pop(search);
        if (frame.forced)
            continue;
        uint32_t item = choice_next(search, frame.item, ret_after);
        if (item != NONE) {
            *ret_item = item;
            return true;
        }
    }
    return false;
}

static bool bound_reached(const struct search *search)
{
    size_t values_bytes = search->history->values.bytes - search->values_bytes_before;
    return search->step_count > search->bounds->steps_max ||
           history_tried_bytes(&search->tried) + values_bytes > search->bounds->bytes_max;
}

static enum history_answer run(struct search *search)
{
    while (search->answered_placed < search->answered_count) {
        if (bound_reached(search)) {
            save_best(search);
            return HISTORY_UNDECIDED;
        }
        struct history_state after;
        uint32_t item = forced_next(search, &after);
        bool forced = item != NONE;
        if (!forced && !already_tried(search))
            item = choice_next(search, NONE, &after);
        if (item == NONE && !backtrack(search, &item, &after))
            return HISTORY_VIOLATION;
        push(search, item, forced, &after);
    }
    save_best(search);
    return HISTORY_LINEARIZABLE;
}

/* ---- Setting up ---- */

/* Orders by time. At the same time starts come before ends, so operations that only touch count as
 * concurrent. Then orders by index. */
static bool event_before(const struct event *a, const struct event *b)
{
    if (a->time != b->time)
        return a->time < b->time;
    if (a->is_return != b->is_return)
        return b->is_return;
    return a->item < b->item;
}

/* Merge sort, bottom up: merges runs of 1, 2, 4, ... events. */
static void events_sort(struct event *events, struct event *scratch, size_t count)
{
    for (size_t width = 1; width < count; width *= 2) {
        for (size_t begin = 0; begin < count; begin += 2 * width) {
            size_t a = begin;
            size_t a_end = begin + width < count ? begin + width : count;
            size_t b = a_end;
            size_t b_end = begin + 2 * width < count ? begin + 2 * width : count;
            for (size_t to = begin; to < b_end; to++) {
                bool from_b = a == a_end || (b < b_end && event_before(&events[b], &events[a]));
                scratch[to] = from_b ? events[b++] : events[a++];
            }
        }
        memcpy(events, scratch, count * sizeof(*events));
    }
}

/* Returns false for operations without information: their outcome is unknown, and they never change
 * the value. */
static bool relevant(const struct history_op *op, const struct history_profile *profile)
{
    if (op->outcome == HISTORY_UNKNOWN)
        return profile->produces != HISTORY_SAME;
    return true;
}

/* Collects the events of all relevant operations in order of time. Until items_collect, `item` is
 * the index in history.ops. */
static void events_collect(struct search *search)
{
    const struct history *history = search->history;
    size_t capacity = 2 * history->count + 1;
    struct event *scratch = base_alloc(search->allocator, capacity * sizeof(*scratch));
    search->events = base_alloc_zero(search->allocator, capacity * sizeof(*search->events));
    uint32_t count = 1; /* Index 0 is HEAD. */
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (op->outcome == HISTORY_FAILED)
            continue;
        struct history_profile profile;
        search->model->profile(&search->history->values, op, &profile);
        if (!relevant(op, &profile))
            continue;
        search->events[count++] = (struct event){.time = op->invoke_time, .item = i};
        if (op->outcome == HISTORY_UNKNOWN)
            continue;
        search->answered_count++;
        search->events[count++] =
            (struct event){.time = op->return_time, .item = i, .is_return = true};
    }
    events_sort(search->events + 1, scratch, count - 1);
    base_free(search->allocator, scratch, capacity * sizeof(*scratch));
    search->event_count = count;
    search->item_count = count - 1 - search->answered_count;
}

static bool equal_ops(const struct history_op *a, const struct history_op *b)
{
    return a->kind == b->kind && a->condition == b->condition && a->value == b->value &&
           a->expected == b->expected && a->expected_version == b->expected_version &&
           a->delta == b->delta && a->offset == b->offset;
}

/* Numbers the operations and links the events of the answered ones. */
static void items_collect(struct search *search)
{
    size_t op_count = search->history->count;
    uint32_t *item_of = base_alloc(search->allocator, (op_count + 1) * sizeof(*item_of));
    uint32_t answered = 0;
    uint32_t unknown = search->answered_count;
    uint32_t last = HEAD;
    for (uint32_t e = 1; e < search->event_count; e++) {
        struct event *event = &search->events[e];
        uint32_t place = event->item;
        const struct history_op *op = &search->history->ops[place];
        event->invoked_before = answered;
        if (!event->is_return) {
            item_of[place] = op->outcome == HISTORY_UNKNOWN ? unknown++ : answered++;
            struct item *item = &search->items[item_of[place]];
            *item = (struct item){.op = op, .invoke_event = e, .equal_before = NONE};
            search->model->profile(&search->history->values, op, &item->profile);
        } else {
            search->items[item_of[place]].return_event = e;
        }
        event->item = item_of[place];
        if (op->outcome == HISTORY_UNKNOWN)
            continue;
        event->previous = last;
        search->events[last].next = e;
        last = e;
    }
    search->events[last].next = HEAD;
    search->events[HEAD].previous = last;
    base_free(search->allocator, item_of, (op_count + 1) * sizeof(*item_of));
    for (uint32_t u = search->answered_count; u < search->item_count; u++) {
        for (uint32_t v = u; v-- > search->answered_count;) {
            if (equal_ops(search->items[u].op, search->items[v].op)) {
                search->items[u].equal_before = v;
                break;
            }
        }
    }
}

/* Lists the values that operations which produce HISTORY_ANY might leave. Only values that some
 * operation requires matter. */
static void may_produce_collect(struct search *search)
{
    bool *required = base_alloc_zero(search->allocator, search->tally_count);
    for (uint32_t i = 0; i < search->item_count; i++) {
        if (search->items[i].profile.needs < search->tally_count)
            required[search->items[i].profile.needs] = true;
    }
    for (uint32_t i = 0; i < search->item_count; i++) {
        struct item *item = &search->items[i];
        size_t capacity = 0;
        for (uint32_t v = 0; v < search->tally_count && item->profile.produces == HISTORY_ANY;
             v++) {
            if (!required[v] || !item_counts_for(search, item, v))
                continue;
            item->may_produce =
                base_array_reserve(search->allocator, item->may_produce, &capacity,
                                   item->may_produce_count + 1, sizeof(*item->may_produce));
            item->may_produce[item->may_produce_count++] = v;
        }
        item->may_produce_capacity = capacity;
    }
    base_free(search->allocator, required, search->tally_count);
}

static size_t bit_words(size_t bits)
{
    return bits / 64 + 1;
}

static void search_init(struct search *search)
{
    const struct base_allocator *allocator = search->allocator;
    events_collect(search);
    search->items = base_alloc_zero(allocator, (search->item_count + 1) * sizeof(*search->items));
    items_collect(search);
    search->stack = base_alloc(allocator, (search->item_count + 1) * sizeof(*search->stack));
    search->best = base_alloc(allocator, (search->item_count + 1) * sizeof(*search->best));
    search->best_unplaced = NONE;
    size_t answered_words = bit_words(search->answered_count);
    size_t unknown_words = bit_words(search->item_count - search->answered_count);
    search->answered_bits = base_alloc_zero(allocator, answered_words * sizeof(uint64_t));
    search->unknown_bits = base_alloc_zero(allocator, unknown_words * sizeof(uint64_t));
    history_tried_init(&search->tried, allocator, unknown_words);
    search->tally_count = (uint32_t)search->history->values.count;
    search->tallies = base_alloc_zero(allocator, search->tally_count * sizeof(*search->tallies));
    may_produce_collect(search);
    for (uint32_t i = 0; i < search->item_count; i++)
        tally_change(search, &search->items[i], 1);
    search->values_bytes_before = search->history->values.bytes;
}

static void search_fini(struct search *search)
{
    const struct base_allocator *allocator = search->allocator;
    size_t items = search->item_count + 1;
    size_t unknown_count = search->item_count - search->answered_count;
    base_free(allocator, search->tallies, search->tally_count * sizeof(*search->tallies));
    history_tried_fini(&search->tried);
    base_free(allocator, search->unknown_bits, bit_words(unknown_count) * sizeof(uint64_t));
    base_free(allocator, search->answered_bits,
              bit_words(search->answered_count) * sizeof(uint64_t));
    for (uint32_t i = 0; i < search->item_count; i++)
        base_array_free(allocator, search->items[i].may_produce,
                        &search->items[i].may_produce_capacity, sizeof(uint32_t));
    base_free(allocator, search->best, items * sizeof(*search->best));
    base_free(allocator, search->stack, items * sizeof(*search->stack));
    base_free(allocator, search->items, items * sizeof(*search->items));
    base_free(allocator, search->events, (2 * search->history->count + 1) * sizeof(struct event));
}

void history_check(const struct base_allocator *allocator, const struct history_model *model,
                   struct history *history, const struct history_bounds *bounds,
                   struct history_verdict *ret_verdict)
{
    TORC_ASSERT(history->count < UINT32_MAX / 4);
    struct search search = {
        .allocator = allocator, .model = model, .history = history, .bounds = bounds};
    search_init(&search);
    struct history_verdict verdict = {.answer = run(&search)};
    TORC_ASSERT(verdict.answer != HISTORY_LINEARIZABLE || search.best_unplaced == NONE);
    verdict.step_count = search.step_count;
    verdict.prefix_count = search.best_depth;
    verdict.state = search.best_state;
    if (search.best_depth > 0) {
        verdict.prefix = base_alloc(allocator, search.best_depth * sizeof(*verdict.prefix));
        memcpy(verdict.prefix, search.best, search.best_depth * sizeof(*verdict.prefix));
    }
    verdict.next_requiring = SIZE_MAX;
    if (search.best_requiring != NONE)
        verdict.next_requiring = (size_t)(search.items[search.best_requiring].op - history->ops);
    if (verdict.answer != HISTORY_LINEARIZABLE) {
        TORC_ASSERT(search.best_unplaced != NONE);
        verdict.first_unplaced = (size_t)(search.items[search.best_unplaced].op - history->ops);
    }
    search_fini(&search);
    *ret_verdict = verdict;
}

void history_verdict_fini(struct history_verdict *verdict, const struct base_allocator *allocator)
{
    base_free(allocator, verdict->prefix, verdict->prefix_count * sizeof(*verdict->prefix));
    *verdict = (struct history_verdict){0};
}
