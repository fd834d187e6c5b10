/* Checks that everything a message promises was synced before the message left (S4), and that the
 * slots it calls durable are (S8). Otherwise a power loss makes the sender forget what others rely
 * on. shard/group/turn.c holds such messages back until the log is synced. */
#include "tests/sim/checks.h"
#include "tests/sim/protocol.h"

void check_durable_envelope(struct sim *sim, const struct sim_host *host,
                            const struct wire_envelope *envelope)
{
    if (envelope->durable_batch > sim->ledger->batches[host->index])
        sim_fail(sim, "durable",
                 "S4: node %u says that batch %llu of its log is synced, and it is not", host->id,
                 (unsigned long long)envelope->durable_batch);
    if (envelope->incarnation != host->superblock.incarnation)
        sim_fail(sim, "durable",
                 "S4: node %u sends a message with incarnation %u, which is not its own", host->id,
                 envelope->incarnation);
}

/* Logs drop old entries because of the slots that senders call synced. */
static void check_synced(struct sim *sim, const struct sim_host *host, uint32_t group,
                         const struct consensus_message *message)
{
    struct ledger *ledger = sim->ledger;
    if (!ledger_has_synced(ledger, group, host->index, message->durable))
        sim_fail(sim, "durable",
                 "S8: group %u: node %u says that slots up to %llu are synced, and they are not",
                 group, host->id, (unsigned long long)message->durable);
    check_floors(sim, host, group, message);
}

void check_durable_message(struct sim *sim, const struct sim_host *host, uint32_t group,
                           const struct consensus_message *message, uint32_t traits)
{
    const struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (replica == NULL || replica->id != message->from || !replica->birth_synced)
        sim_fail(sim, "durable",
                 "S4: group %u: node %u speaks for replica %llu, which it does not have", group,
                 host->id, (unsigned long long)message->from);
    if ((traits & SIM_VOUCHES) != 0 &&
        sim_protocol_of(sim, group)->compare(replica->promise_synced, message->generation) < 0)
        sim_fail(sim, "durable",
                 "S4: group %u: node %u sends a generation above its synced promise", group,
                 host->id);
    check_synced(sim, host, group, message);
}
