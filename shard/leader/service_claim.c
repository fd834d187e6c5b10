/*
 * shard/leader/service_claim -- what a leader says about itself when it answers reads without a round
 * (docs/understand/reads.md#reads-in-one-round-trip).
 */
#include "lib/base/assert.h"
#include "shard/leader/service_int.h"

static_assert((int)CONSENSUS_MEMBERS_MAX <= (int)WIRE_CLAIM_VOTERS_MAX, "a claim has all voters");

/* The voters are those of this moment. After two changes, a majority of the earlier ones need not meet the majority
 * that elects the next leader. */
void service_claim_write(const struct shard_service *service, struct shard_claim *claim)
{
    struct consensus_info info;
    shard_group_info(service->group, &info);
    TORC_ASSERT(base_generation_equal(info.generation, service->leadership.generation));
    struct wire_claim said = {.generation = info.generation,
                              .leader = shard_group_replica(service->group)};
    const struct consensus_members *members = shard_group_members(service->group);
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].voter)
            said.voters[said.voter_count++] = members->list[i].replica;
    }
    claim->size = wire_claim_write(&said, claim->bytes);
}
