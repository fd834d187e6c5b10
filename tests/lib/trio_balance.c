#include "tests/lib/trio_balance.h"

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/version.h"
#include "ring/cluster/balancing_codec.h"
#include "tests/lib/trio_txn.h"

struct trio *trio_balance_new(void)
{
    struct trio *trio = trio_new(TRIO_NODES);
    trio_init(trio);
    TORC_ASSERT(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    for (uint32_t group = 0; group <= TRIO_NODES; group++)
        trio_txn_lead(trio, group, group == CLUSTER_PLACEMENT_GROUP ? 1 : group);
    return trio;
}

void trio_balance_set(struct trio *trio, struct cluster_auto_balance settings)
{
    Torc__Wire__AutoBalance message = cluster_auto_balance_message(&settings);
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_AUTO_BALANCE;
    place.set_auto_balance = &message;
    trio_change(trio, &place);
}

/* The high number makes later messages on its connection look old. So the message takes the connection that
 * node 1 has opened, on which only maps and results come. */
enum torc_status trio_balance_forge(struct trio *trio, uint32_t from, struct base_bytes body)
{
    static uint64_t number = UINT64_C(1) << 40;
    struct wire_envelope envelope = {.type = WIRE_TYPE_USAGE,
                                     .storage = trio_map(trio)->nodes[from - 1].storage,
                                     .node = from,
                                     .incarnation = 1,
                                     .number = ++number,
                                     .wall_ms = trio_wall_ms(trio),
                                     .body = body};
    return trio_receive(trio, 1, true /* on_dealer */, envelope);
}

enum torc_status trio_balance_forge_report(struct trio *trio, uint32_t from,
                                           Torc__Wire__UsageReport *report)
{
    Torc__Wire__Usage message = TORC__WIRE__USAGE__INIT;
    struct base_builder body = base_builder_empty(base_allocator_system());
    message.report = report;
    torc__wire__usage__pack(&message,
                            base_builder_grow(&body, torc__wire__usage__get_packed_size(&message)));
    enum torc_status status = trio_balance_forge(trio, from, base_builder_bytes(&body));
    base_builder_fini(&body);
    return status;
}
