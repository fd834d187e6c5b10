/* The planted bugs of confirmed reads that need code of their own. lib/base/mutant.h says what each does. */
#include "lib/base/mutant.h"
#include "paxos/mutant.h"
#include "shard/leader/service_int.h"
#include "tests/sim/planted/wrap.h"

WRAP(wire_confirmation_supports);
bool wrapped_wire_confirmation_supports(const struct wire_confirmation *confirmation,
                                        const struct wire_claim *claim)
{
    if (!TORC_MUTANT(CONFIRM_BY_NODE))
        return real_wire_confirmation_supports(confirmation, claim);
    return confirmation->replica != 0 && confirmation->replica != claim->leader &&
           base_generation_compare(confirmation->generation, claim->generation) <= 0;
}

WRAP(service_claim_write);
void wrapped_service_claim_write(const struct shard_service *service, struct shard_claim *claim)
{
    real_service_claim_write(service, claim);
    if (!TORC_MUTANT(CONFIRM_MAP_VOTERS))
        return;
    const struct cluster_map_group *group =
        cluster_map_find_group(service->config.map, shard_group_id(service->group));
    struct wire_claim said;
    if (group == NULL ||
        wire_claim_read(base_bytes_of(claim->bytes, claim->size), &said) != TORC_OK)
        return;
    said.voter_count = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].voter)
            said.voters[said.voter_count++] = group->replicas[i].id;
    }
    claim->size = wire_claim_write(&said, claim->bytes);
}

/* Consensus has the same bug for all reads. Here only those with a claim get it. */
WRAP(shard_group_read);
enum torc_status wrapped_shard_group_read(struct shard_group *group, uint64_t id,
                                          enum consensus_read_mode mode, uint64_t now_ms)
{
    enum paxos_mutant planted = paxos_mutant;
    if (TORC_MUTANT(CONFIRM_BEFORE_BARRIER) && mode == CONSENSUS_READ_CLAIM)
        paxos_mutant = PAXOS_MUTANT_READ_BEFORE_BARRIER;
    enum torc_status status = real_shard_group_read(group, id, mode, now_ms);
    paxos_mutant = planted;
    return status;
}
