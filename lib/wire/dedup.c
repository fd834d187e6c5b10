#include "lib/wire/dedup.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"

static_assert((WIRE_WINDOW_SIZE & (WIRE_WINDOW_SIZE - 1)) == 0, "the bits are a ring");

static uint64_t *word_of(struct wire_window *window, uint64_t number)
{
    return &window->seen[number % WIRE_WINDOW_SIZE / 64];
}

static uint64_t bit_of(uint64_t number)
{
    return UINT64_C(1) << (number % 64);
}

/* Clear the bits of the numbers between the old and the new highest one. They belonged to older
 * numbers. */
static void window_advance(struct wire_window *window, uint64_t number)
{
    TORC_ASSERT(number > window->highest);
    if (number - window->highest >= WIRE_WINDOW_SIZE) {
        memset(window->seen, 0, sizeof(window->seen));
    } else {
        for (uint64_t between = window->highest + 1; between <= number; between++)
            *word_of(window, between) &= ~bit_of(between);
    }
    window->highest = number;
}

bool wire_window_take(struct wire_window *window, uint32_t incarnation, uint64_t number)
{
    if (number == 0 || incarnation < window->incarnation)
        return false;
    if (incarnation > window->incarnation && !TORC_MUTANT(WINDOW_OF_FORMER_LIFE))
        *window = (struct wire_window){0};
    window->incarnation = incarnation;
    if (number > window->highest)
        window_advance(window, number);
    else if (window->highest - number >= WIRE_WINDOW_SIZE)
        return false;
    if ((*word_of(window, number) & bit_of(number)) != 0 && !TORC_MUTANT(REPEATED_TAKEN))
        return false;
    *word_of(window, number) |= bit_of(number);
    return true;
}

static struct wire_storage_window *window_of(struct wire_address_window *address,
                                             const struct wire_id *storage)
{
    for (size_t i = 0; i < WIRE_STORAGES_MAX; i++) {
        if (memcmp(&address->storages[i].storage, storage, sizeof(*storage)) == 0)
            return &address->storages[i];
    }
    address->newest = (address->newest + 1) % WIRE_STORAGES_MAX;
    address->storages[address->newest] = (struct wire_storage_window){.storage = *storage};
    return &address->storages[address->newest];
}

bool wire_address_window_take(struct wire_address_window *address,
                              const struct wire_envelope *envelope)
{
    struct wire_storage_window *window = window_of(address, &envelope->storage);
    if (envelope->incarnation == window->window.incarnation ||
        envelope->incarnation > window->highest_incarnation) {
        if (envelope->incarnation > window->highest_incarnation)
            window->highest_incarnation = envelope->incarnation;
        window->refused_count = 0;
        return wire_window_take(&window->window, envelope->incarnation, envelope->number);
    }
    bool follows = envelope->incarnation == window->refused_incarnation &&
                   envelope->number > window->refused_number;
    window->refused_count = follows ? window->refused_count + 1 : 1;
    window->refused_incarnation = envelope->incarnation;
    window->refused_number = envelope->number;
    if (window->refused_count == WIRE_RETURN_COUNT) {
        window->window =
            (struct wire_window){.incarnation = envelope->incarnation, .highest = envelope->number};
        /* Any number up to this one may have been taken before the later incarnation came. */
        memset(window->window.seen, 0xff, sizeof(window->window.seen));
    }
    return false;
}

bool wire_envelope_is_for(const struct wire_envelope *envelope, uint32_t node, uint32_t incarnation)
{
    return (envelope->to_node == 0 || envelope->to_node == node) &&
           (envelope->to_incarnation == 0 || envelope->to_incarnation == incarnation ||
            TORC_MUTANT(FORMER_LIFE_TAKEN));
}
