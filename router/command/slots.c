#include "router/command/slots.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "ring/token.h"

enum { MARKS = 96, NOBODY = UINT16_MAX };

static_assert((int)ROUTER_BLOCK_COUNT >= (int)WIRE_ROUTERS_MAX, "each router can get a block");

/* CRC-16/XMODEM of the key's tag. */
uint32_t router_slot_of(struct base_bytes key)
{
    struct base_bytes tag = ring_tag(key);
    uint32_t crc = 0;
    for (size_t i = 0; i < tag.size; i++) {
        /* Divides by x^16 + x^12 + x^5 + 1, a byte at a time. */
        uint32_t quotient = crc >> 8 ^ tag.data[i];
        quotient ^= quotient >> 4;
        crc = (crc << 8 ^ quotient << 12 ^ quotient << 5 ^ quotient) & 0xffff;
    }
    return crc % ROUTER_SLOT_COUNT;
}

const char *router_member_id(const struct router_member *member, char id[ROUTER_MEMBER_ID_SIZE])
{
    struct base_bytes address = base_bytes_text(member->address);
    (void)snprintf(id, ROUTER_MEMBER_ID_SIZE, "%016llx%016llx%08x",
                   (unsigned long long)base_hash_seeded(address, 1),
                   (unsigned long long)base_hash_seeded(address, 2),
                   (unsigned)(uint32_t)base_hash_seeded(address, 3));
    return id;
}

/* Consistent hashing: each address marks some blocks, and the highest mark of a block wins. */
static void mark(struct router_members members, uint64_t at_us, struct router_slots *slots)
{
    uint64_t highest[ROUTER_BLOCK_COUNT] = {0};
    for (size_t block = 0; block < ROUTER_BLOCK_COUNT; block++)
        slots->owners[block] = NOBODY;
    for (size_t i = 0; i < members.count; i++) {
        if (members.list[i].listed_us > at_us)
            continue;
        for (uint64_t seed = 0; seed < MARKS; seed++) {
            uint64_t hash = base_hash_seeded(base_bytes_text(members.list[i].address), seed);
            size_t block = hash % ROUTER_BLOCK_COUNT;
            if (hash >= highest[block]) {
                highest[block] = hash;
                slots->owners[block] = (uint16_t)i;
            }
        }
    }
}

/* Among hundreds of routers some win no block, and clients would not know them. */
static void give_to_all(size_t member_count, struct router_slots *slots)
{
    uint16_t counts[WIRE_ROUTERS_MAX] = {0};
    for (size_t block = 0; block < ROUTER_BLOCK_COUNT; block++)
        counts[slots->owners[block]]++;
    size_t block = ROUTER_BLOCK_COUNT - 1;
    for (size_t i = 0; i < member_count; i++) {
        if (counts[i] > 0)
            continue;
        while (counts[slots->owners[block]] < 2)
            block--;
        TORC_ASSERT(block > 0);
        counts[slots->owners[block]]--;
        slots->owners[block] = (uint16_t)i;
        counts[i] = 1;
    }
}

/* A block goes to the nearest mark before it. So the routers have an order for each block, which depends on their
 * addresses alone, and a router that comes or goes moves no block between the others. */
void router_slots_share_at(struct router_members members, uint64_t at_us,
                           struct router_slots *ret_slots)
{
    TORC_ASSERT(members.count > 0 && members.count <= WIRE_ROUTERS_MAX);
    uint16_t *owners = ret_slots->owners;
    mark(members, at_us, ret_slots);
    for (size_t block = ROUTER_BLOCK_COUNT - 1; owners[0] == NOBODY; block--) {
        TORC_ASSERT(block > 0);
        owners[0] = owners[block];
    }
    for (size_t block = 1; block < ROUTER_BLOCK_COUNT; block++) {
        if (owners[block] == NOBODY)
            owners[block] = owners[block - 1];
    }
}

void router_slots_share(struct router_members members, struct router_slots *ret_slots)
{
    router_slots_share_at(members, UINT64_MAX, ret_slots);
    give_to_all(members.count, ret_slots);
}

bool router_slots_next(const struct router_slots *slots, uint32_t *slot,
                       struct router_slot_range *ret_range)
{
    uint32_t first = *slot / ROUTER_BLOCK_SLOTS, end = first;
    if (first == ROUTER_BLOCK_COUNT)
        return false;
    while (end < ROUTER_BLOCK_COUNT && slots->owners[end] == slots->owners[first])
        end++;
    *ret_range = (struct router_slot_range){
        .first = *slot, .last = end * ROUTER_BLOCK_SLOTS - 1, .owner = slots->owners[first]};
    *slot = end * ROUTER_BLOCK_SLOTS;
    return true;
}
