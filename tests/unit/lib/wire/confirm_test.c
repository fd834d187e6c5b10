#include "lib/wire/confirm.h"

#include <criterion/criterion.h>

#include "lib/wire/op.h"

#define U32(low) low, 0, 0, 0
#define U64(low) U32(low), U32(0)

/* Released programs rely on these bytes. */
static const uint8_t claim_bytes[] = {U64(5), U32(1), U32(2), U64(11), U64(11), U64(12), U64(14)};
static const uint8_t confirmation_bytes[] = {U64(5), U32(1), U32(2), U64(12), U64(7), U32(3)};

Test(confirm, claims_and_confirmations_keep_their_bytes)
{
    uint8_t again[WIRE_CLAIM_SIZE_MAX];
    struct base_bytes rest = base_bytes_of(confirmation_bytes, sizeof(confirmation_bytes));
    struct wire_claim claim;
    struct wire_confirmation said;
    cr_assert_eq(wire_claim_read(base_bytes_of(claim_bytes, sizeof(claim_bytes)), &claim), TORC_OK);
    cr_assert(base_generation_equal(claim.generation, (struct base_generation){5, 1, 2}));
    cr_assert(claim.leader == 11 && claim.voter_count == 3 && claim.voters[2] == 14);
    cr_assert_eq(wire_claim_write(&claim, again), sizeof(claim_bytes));
    cr_assert_arr_eq(again, claim_bytes, sizeof(claim_bytes));
    cr_assert(wire_confirmation_next(&rest, &said) && rest.size == 0);
    cr_assert(said.replica == 12 && said.question == 7 && said.group == 3);
    cr_assert(wire_confirmation_supports(&said, &claim));
    wire_confirmation_write(&said, again);
    cr_assert_arr_eq(again, confirmation_bytes, sizeof(confirmation_bytes));
}

static enum torc_status written_and_read(struct wire_claim claim)
{
    uint8_t bytes[WIRE_CLAIM_SIZE_MAX];
    return wire_claim_read(base_bytes_of(bytes, wire_claim_write(&claim, bytes)), &claim);
}

/* A node that confirms nothing names the replica 0 and no generation, so no claim may. */
Test(confirm, a_claim_needs_a_generation_and_distinct_voters)
{
    const struct base_generation some = {1, 1, 1}, none = {0};
    cr_assert_eq(written_and_read((struct wire_claim){some, 1, 2, {1, 2}}), TORC_OK);
    cr_assert_eq(written_and_read((struct wire_claim){none, 1, 2, {1, 2}}), TORC_MALFORMED);
    cr_assert_eq(written_and_read((struct wire_claim){some, 1, 0, {0}}), TORC_MALFORMED);
    cr_assert_eq(written_and_read((struct wire_claim){some, 1, 2, {0, 1}}), TORC_MALFORMED);
    cr_assert_eq(written_and_read((struct wire_claim){some, 1, 2, {1, 1}}), TORC_MALFORMED);
}

static bool takes_claim(enum wire_op_type type, uint8_t flags)
{
    uint8_t request[WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE];
    size_t head =
        wire_request_begin(request, sizeof(request), (struct wire_client_id){1, 1}, 1, 1, flags);
    request[head] = (uint8_t)type;
    return wire_request_takes_claim(base_bytes_of(request, sizeof(request)));
}

Test(confirm, only_plain_reads_of_keys_take_a_claim)
{
    cr_assert(takes_claim(WIRE_OP_GET, 0) && takes_claim(WIRE_OP_FETCH, WIRE_REQUEST_BOUNDED));
    cr_assert(takes_claim(WIRE_OP_CHECK, 0) && takes_claim(WIRE_OP_CALL_READ, 0));
    cr_assert_not(takes_claim(WIRE_OP_GET, WIRE_REQUEST_QUORUM));
    cr_assert_not(takes_claim(WIRE_OP_GET, WIRE_REQUEST_STALE));
    cr_assert_not(takes_claim(WIRE_OP_SCAN, 0) || takes_claim(WIRE_OP_COUNT, 0));
    cr_assert_not(takes_claim(WIRE_OP_SUBSCRIBE, 0) || takes_claim(WIRE_OP_LISTEN, 0));
}
