#include "shard/machine/state/empty_ranges.h"

#include <string.h>

#include "shard/machine/format/pieces.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/state/state_int.h"
#include "shard/store/state/filter.h"

enum { RANGES_PER_LETTER = STORE_FILTER_RANGES / 256 };

static_assert((int)STORE_FILTER_PREFIX_SIZE == (int)SHARD_KEY_SPACE_SIZE,
              "a token, an expiry or a letter follows the filter's prefix");

/* The group's own rows about transactions, which get a new key each time. Request records do too, but they
 * are never looked up, and would only fill the filter. */
static const char letters[] = "cfpqtu";

static void ranges_note(const struct shard_machine *machine, char space, uint32_t first,
                        uint32_t end)
{
    uint8_t prefix[SHARD_KEY_SPACE_SIZE];
    shard_key_space_write(prefix, space, machine->config.group);
    store_filter_note_empty(machine->kv, prefix, first, end);
}

static bool part_is_empty(const struct shard_machine *machine, uint32_t part)
{
    return shard_sums_of_part(machine->sums, part).rows == 0;
}

/* Notes the ranges of a vnode's keys or pages, if they are empty. `parts` is the part of vnode 0. With more
 * vnodes than ranges, all vnodes of the range must be empty. */
static void vnode_note(const struct shard_machine *machine, char space, uint32_t parts,
                       uint32_t vnode)
{
    unsigned bits = machine->config.vnode_bits;
    unsigned finer = bits > STORE_FILTER_RANGE_BITS ? bits - STORE_FILTER_RANGE_BITS : 0;
    unsigned coarser = STORE_FILTER_RANGE_BITS - (bits - finer);
    uint32_t number = vnode >> finer;
    for (vnode = number << finer; vnode >> finer == number; vnode++) {
        if (!part_is_empty(machine, parts + vnode))
            return;
    }
    ranges_note(machine, space, number << coarser, (number + 1) << coarser);
}

static void part_note(const struct shard_machine *machine, uint32_t part)
{
    uint32_t pages = shard_sums_first_page_part(machine->sums), letter = 'a' + part;
    /* After FLUSHALL, the garbage of large collections may stay in the index for minutes. */
    if (part == SHARD_PART_INDEX && shard_sums_show_no_expiries(machine->sums))
        ranges_note(machine, 'e', 0, SHARD_GARBAGE_MS >> (64 - STORE_FILTER_RANGE_BITS));
    if (!part_is_empty(machine, part))
        return;
    if (part >= pages)
        vnode_note(machine, SHARD_PAGE_SPACE, pages, part - pages);
    else if (part >= SHARD_PART_VNODES)
        vnode_note(machine, 'd', SHARD_PART_VNODES, part - SHARD_PART_VNODES);
    else if (part == SHARD_PART_INDEX)
        ranges_note(machine, 'e', 0, STORE_FILTER_RANGES);
    else if (part == SHARD_PART_PIECES)
        ranges_note(machine, SHARD_PIECE_SPACE, 0, STORE_FILTER_RANGES);
    else if (memchr(letters, (int)letter, sizeof(letters) - 1) != NULL)
        ranges_note(machine, 'g', letter * RANGES_PER_LETTER, (letter + 1) * RANGES_PER_LETTER);
}

/* Notes the ranges that lie wholly within the gaps between the vnodes that have rows. Among many groups each
 * has few vnodes, so this is much quicker than a look at each. */
static void gaps_note(const struct shard_machine *machine, char space, uint32_t parts)
{
    unsigned bits = machine->config.vnode_bits;
    uint64_t count = UINT64_C(1) << bits;
    for (uint64_t first = 0, end; first < count; first = end + 1) {
        end = shard_sums_next_part(machine->sums, parts + (uint32_t)first) - parts;
        end = end < count ? end : count;
        uint64_t first_range = (first * STORE_FILTER_RANGES + count - 1) >> bits;
        uint64_t end_range = end * STORE_FILTER_RANGES >> bits;
        if (first_range < end_range)
            ranges_note(machine, space, (uint32_t)first_range, (uint32_t)end_range);
    }
}

void shard_empty_ranges_note(struct shard_machine *machine)
{
    TORC_ASSERT(!machine->unwritten);
    /* A first count that differs from the leader's may have missed rows. */
    if (!shard_first_count_is_settled(machine) || shard_sums_have_mismatch(machine->sums))
        return;
    struct shard_emptied_parts emptied = shard_sums_take_emptied(machine->sums);
    for (size_t i = 0; i < emptied.count; i++)
        part_note(machine, emptied.parts[i]);
    if (!emptied.may_be_any)
        return;
    for (uint32_t part = 0; part < SHARD_PART_VNODES; part++)
        part_note(machine, part);
    gaps_note(machine, 'd', SHARD_PART_VNODES);
    gaps_note(machine, SHARD_PAGE_SPACE, shard_sums_first_page_part(machine->sums));
}

void shard_empty_ranges_forget(struct shard_machine *machine)
{
    uint8_t prefix[SHARD_KEY_SPACE_SIZE];
    for (const char *space = SHARD_KEY_SPACES; *space != '\0'; space++) {
        shard_key_space_write(prefix, *space, machine->config.group);
        store_filter_forget(machine->kv, prefix);
    }
}
