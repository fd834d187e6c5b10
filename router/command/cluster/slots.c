#include "router/command/cluster/slots.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "ring/token.h"

enum { MARKS = 96, NOBODY = UINT16_MAX };

_Static_assert((int)ROUTER_BLOCK_COUNT >= (int)WIRE_ROUTERS_MAX, "each router can get a block");

/* CRC-16/XMODEM of the key's tag. */
uint32_t router_slot_of(struct base_bytes key)
{
    struct base_bytes tag = ring_tag(key);
    uint32_t crc = 0;
    for (size_t i = 0; i < tag.size; i++) {
        crc ^= (uint32_t)tag.data[i] << 8;
        for (int bit = 0; bit < 8; bit++)
            crc = ((crc & 0x8000) != 0 ? crc << 1 ^ 0x1021 : crc << 1) & 0xffff;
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
static void mark(struct router_members members, struct router_slots *slots)
{
    uint64_t highest[ROUTER_BLOCK_COUNT] = {0};
    for (size_t block = 0; block < ROUTER_BLOCK_COUNT; block++)
        slots->owners[block] = NOBODY;
    for (size_t i = 0; i < members.count; i++) {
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

void router_slots_share(struct router_members members, struct router_slots *ret_slots)
{
    TORC_ASSERT(members.count > 0 && members.count <= WIRE_ROUTERS_MAX);
    uint16_t *owners = ret_slots->owners;
    mark(members, ret_slots);
    /* Clients that ask a single master for KEYS or DBSIZE take that of slot 0. */
    owners[0] = 0;
    for (size_t block = 1; block < ROUTER_BLOCK_COUNT; block++) {
        if (owners[block] == NOBODY)
            owners[block] = owners[block - 1];
    }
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
