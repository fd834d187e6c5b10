/*
 * shard/leader/service_fetch -- has the rows of entries fetched before they are applied, on every
 * replica.
 *
 * An entry is applied only when its rows are in memory. Until then the group applies nothing, while
 * its consensus and all other groups go on. A replica also asks for the rows of an entry as soon as it
 * has accepted it, so that the disk reads them while the log is synced. That decodes the entry once
 * more, so only a replica that has lately missed a row does it.
 */
#include "shard/leader/service_int.h"

/* A replica prefetches for so long after a row was missing. Then it also lets go of the rows of entries
 * that have not been decided. */
enum { PREFETCH_MS = 1000 };

static struct store_hold *hold_of(struct shard_service *service, uint64_t slot)
{
    struct store_hold *hold = &service->fetch.holds[slot % SERVICE_ENTRIES_AHEAD];
    hold->asks_twice = true; /* An entry names its rows, and then reads them. */
    hold->is_patient = !shard_service_leads(service);
    return hold;
}

enum torc_status service_fetch_apply(struct shard_service *service,
                                     const struct shard_group_output *output, uint64_t now_ms)
{
    struct shard_apply apply = output->apply;
    apply.hold = hold_of(service, apply.slot);
    apply.hold->is_optional = apply.hold->is_early = false;
    enum torc_status status =
        !apply.effective ||
                (store_hold_is_ready(apply.hold) && !shard_machine_looks_ahead(service->machine))
            ? shard_machine_apply(service->machine, &apply, output->batch, service->outcomes)
            : TORC_IO;
    if (status == TORC_IO) {
        service->fetch.awaited = apply.hold;
        service->fetch.until_ms = now_ms + PREFETCH_MS;
    } else {
        store_hold_release(apply.hold);
    }
    return status;
}

void service_fetch_ahead(struct shard_service *service, uint64_t now_ms)
{
    struct service_fetch *fetch = &service->fetch;
    if (fetch->until_ms == 0)
        return;
    if (fetch->until_ms <= now_ms) {
        service_fetch_release(service);
        return;
    }
    struct consensus_info info;
    struct shard_machine_info machine;
    shard_group_info(service->group, &info);
    shard_machine_info(service->machine, &machine);
    /* The entry that waits has asked for its rows itself. */
    uint64_t asked = machine.applied + (fetch->awaited != NULL);
    if (fetch->asked_slot < asked || fetch->asked_slot > info.last)
        fetch->asked_slot = asked;
    while (fetch->asked_slot < info.last &&
           fetch->asked_slot < machine.applied + SERVICE_ENTRIES_AHEAD) {
        uint64_t slot = ++fetch->asked_slot;
        const struct consensus_entry *entry = shard_group_entry_at(service->group, slot);
        if (entry == NULL || entry->kind != CONSENSUS_VALUE)
            continue;
        struct store_hold *hold = hold_of(service, slot);
        hold->is_optional = hold->is_early = true;
        if (shard_machine_prefetch(service->machine, base_buffer_bytes(entry->value), hold))
            fetch->until_ms = now_ms + PREFETCH_MS;
    }
}

void service_fetch_release(struct shard_service *service)
{
    for (size_t i = 0; i < SERVICE_ENTRIES_AHEAD; i++)
        store_hold_release(&service->fetch.holds[i]);
    service->fetch = (struct service_fetch){0};
}
