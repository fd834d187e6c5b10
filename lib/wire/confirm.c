#include "lib/wire/confirm.h"

#include "lib/base/assert.h"
#include "lib/wire/op.h"

enum { AT_REPLICA = 16, AT_VOTERS = 24, AT_QUESTION = 24, AT_GROUP = 32, ID_SIZE = 8 };

bool wire_request_takes_claim(struct base_bytes request)
{
    TORC_ASSERT(request.size > WIRE_REQUEST_HEADER_SIZE);
    enum wire_op_type type = (enum wire_op_type)request.data[WIRE_REQUEST_HEADER_SIZE];
    enum wire_op_kind kind = wire_op_info(type)->kind;
    return (request.data[1] & (WIRE_REQUEST_QUORUM | WIRE_REQUEST_STALE)) == 0 &&
           (kind == WIRE_KIND_KEY || kind == WIRE_KIND_PAGES) && type != WIRE_OP_LISTEN;
}

static void generation_write(struct base_generation generation, uint8_t *at)
{
    base_put_le64(at, generation.round);
    base_put_le32(at + 8, generation.node);
    base_put_le32(at + 12, generation.incarnation);
}

static struct base_generation generation_read(const uint8_t *at)
{
    return (struct base_generation){.round = base_get_le64(at),
                                    .node = base_get_le32(at + 8),
                                    .incarnation = base_get_le32(at + 12)};
}

/* ---- Claims ---- */

size_t wire_claim_write(const struct wire_claim *claim, uint8_t *at)
{
    TORC_ASSERT(claim->voter_count <= WIRE_CLAIM_VOTERS_MAX);
    generation_write(claim->generation, at);
    base_put_le64(at + AT_REPLICA, claim->leader);
    for (size_t i = 0; i < claim->voter_count; i++)
        base_put_le64(at + AT_VOTERS + i * ID_SIZE, claim->voters[i]);
    return AT_VOTERS + (size_t)claim->voter_count * ID_SIZE;
}

enum torc_status wire_claim_read(struct base_bytes bytes, struct wire_claim *ret_claim)
{
    if (bytes.size <= AT_VOTERS || bytes.size > WIRE_CLAIM_SIZE_MAX || bytes.size % ID_SIZE != 0)
        return TORC_MALFORMED;
    ret_claim->generation = generation_read(bytes.data);
    ret_claim->leader = base_get_le64(bytes.data + AT_REPLICA);
    ret_claim->voter_count = (uint32_t)((bytes.size - AT_VOTERS) / ID_SIZE);
    uint64_t before = 0;
    for (size_t i = 0; i < ret_claim->voter_count; i++) {
        ret_claim->voters[i] = base_get_le64(bytes.data + AT_VOTERS + i * ID_SIZE);
        if (ret_claim->voters[i] <= before)
            return TORC_MALFORMED;
        before = ret_claim->voters[i];
    }
    return base_generation_is_none(ret_claim->generation) ? TORC_MALFORMED : TORC_OK;
}

bool wire_claim_has_voter(const struct wire_claim *claim, uint64_t replica)
{
    for (uint32_t i = 0; i < claim->voter_count; i++) {
        if (claim->voters[i] == replica)
            return true;
    }
    return false;
}

/* ---- Confirmations ---- */

void wire_confirmation_write(const struct wire_confirmation *confirmation,
                             uint8_t at[WIRE_CONFIRMATION_SIZE])
{
    generation_write(confirmation->generation, at);
    base_put_le64(at + AT_REPLICA, confirmation->replica);
    base_put_le64(at + AT_QUESTION, confirmation->question);
    base_put_le32(at + AT_GROUP, confirmation->group);
}

bool wire_confirmation_next(struct base_bytes *rest, struct wire_confirmation *ret_confirmation)
{
    if (rest->size < WIRE_CONFIRMATION_SIZE)
        return false;
    *ret_confirmation = (struct wire_confirmation){
        .generation = generation_read(rest->data),
        .replica = base_get_le64(rest->data + AT_REPLICA),
        .question = base_get_le64(rest->data + AT_QUESTION),
        .group = base_get_le32(rest->data + AT_GROUP),
    };
    *rest = base_bytes_of(rest->data + WIRE_CONFIRMATION_SIZE, rest->size - WIRE_CONFIRMATION_SIZE);
    return true;
}

/* A node's word is not enough: the empty successor of a voter knows nothing of that voter's promises. */
bool wire_confirmation_supports(const struct wire_confirmation *confirmation,
                                const struct wire_claim *claim)
{
    return base_generation_equal(confirmation->generation, claim->generation) &&
           confirmation->replica != claim->leader &&
           wire_claim_has_voter(claim, confirmation->replica);
}
