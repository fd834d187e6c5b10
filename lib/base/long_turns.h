/*
 * lib/base/long_turns -- remembers the last few periods in which a process's loop was busy for long, and so
 * read no message. The clock of a core stands still within a turn, so only the driver can measure these
 * periods. All times have the same unit, which the user chooses.
 */
#ifndef TORC_LIB_BASE_LONG_TURNS_H
#define TORC_LIB_BASE_LONG_TURNS_H

#include <stdint.h>

enum { BASE_LONG_TURNS_MAX = 16 };

struct base_long_turn {
    uint64_t from, until;
};

/* All zero at first. The periods do not overlap. */
struct base_long_turns {
    struct base_long_turn ring[BASE_LONG_TURNS_MAX];
    uint32_t newest;
};

/* `age` 0 is the newest period. One that was never noted is all zero. */
static inline const struct base_long_turn *base_long_turn_at(const struct base_long_turns *turns,
                                                             uint32_t age)
{
    return &turns->ring[(turns->newest - age) % BASE_LONG_TURNS_MAX];
}

/* A period that begins within the newest one extends it. `until` must never go back. */
static inline void base_long_turns_note(struct base_long_turns *turns, uint64_t from,
                                        uint64_t until)
{
    if (from >= base_long_turn_at(turns, 0)->until)
        turns->ring[++turns->newest % BASE_LONG_TURNS_MAX].from = from;
    turns->ring[turns->newest % BASE_LONG_TURNS_MAX].until = until;
}

/* How much of the time between `from` and `until` was in long turns. */
static inline uint64_t base_long_turns_within(const struct base_long_turns *turns, uint64_t from,
                                              uint64_t until)
{
    uint64_t sum = 0;
    for (uint32_t age = 0; age < BASE_LONG_TURNS_MAX; age++) {
        const struct base_long_turn *turn = base_long_turn_at(turns, age);
        if (turn->until <= from)
            break;
        if (turn->from < until)
            sum += (turn->until < until ? turn->until : until) -
                   (turn->from > from ? turn->from : from);
    }
    return sum;
}

#endif /* TORC_LIB_BASE_LONG_TURNS_H */
