/*
 * Answers the steps of a recovery that go to a shard's leader: REPORT, which tells the tool what the
 * shard has of each vnode, and SETTLE, which brings the tool's verdict (docs/adr/0039, steps 4 and 5).
 */
#include "lib/base/mutant.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/vnodes/vnodes.h"
#include "shard/node/groups/groups_int.h"

static uint32_t vnode_count(const struct shard_machine *machine)
{
    return UINT32_C(1) << shard_machine_vnode_bits(machine);
}

/* ---- REPORT ---- */

/* Returns false if the shard has never had anything of the vnode. */
static bool vnode_report(const struct shard_machine *machine, uint32_t vnode,
                         Torc__Wire__VnodeReport *ret_report)
{
    const struct move_vnode *log = shard_vnode_at(machine, vnode);
    torc__wire__vnode_report__init(ret_report);
    ret_report->vnode = vnode;
    ret_report->state = log->state;
    ret_report->epoch = log->epoch;
    ret_report->rows =
        shard_sums_of_part(shard_machine_sums(machine), SHARD_PART_VNODES + vnode).rows;
    return log->state != MOVE_AWAY || log->epoch != 0;
}

/* Adds what the shard may have lost, unless a recovery that has ended has reported that. */
static void add_loss(const struct node_core *node, const struct shard_loss *loss,
                     Torc__Wire__ShardReport *report)
{
    if (loss->number <= node->map.recovery.ended || TORC_MUTANT(RECOVER_TIME_UNREPORTED))
        return;
    report->was_forced = loss->was_forced;
    report->time_ms = loss->time_ms;
    report->n_listed = loss->listed_count;
    report->listed = loss->listed;
}

static void send_report(struct node_core *node, uint64_t route, const Torc__Wire__Recover *request,
                        const struct shard_machine *machine)
{
    Torc__Wire__RecoverReply reply = TORC__WIRE__RECOVER_REPLY__INIT;
    Torc__Wire__ShardReport report = TORC__WIRE__SHARD_REPORT__INIT;
    const struct shard_database_table *databases = shard_machine_databases(machine);
    uint8_t table[SHARD_DATABASE_TABLE_SIZE_MAX];
    struct shard_machine_info info;
    shard_machine_info(machine, &info);
    size_t count = vnode_count(machine);
    Torc__Wire__VnodeReport *vnodes = base_alloc(node->allocator, count * sizeof(*vnodes));
    report.vnodes = base_alloc(node->allocator, count * sizeof(Torc__Wire__VnodeReport *));
    for (uint32_t vnode = 0; vnode < count; vnode++) {
        if (vnode_report(machine, vnode, &vnodes[vnode]))
            report.vnodes[report.n_vnodes++] = &vnodes[vnode];
    }
    if (databases->swaps > 0)
        report.table = (ProtobufCBinaryData){shard_database_table_write(databases, table), table};
    report.swaps = databases->swaps;
    report.clock = info.clock;
    report.closed = info.closed;
    add_loss(node, shard_machine_loss(machine), &report);
    reply.report = &report;
    node_send_recover_reply(node, route, request, &reply);
    base_free(node->allocator, report.vnodes, count * sizeof(Torc__Wire__VnodeReport *));
    base_free(node->allocator, vnodes, count * sizeof(*vnodes));
}

/* ---- SETTLE ---- */

/* Fills in a share for each vnode, which must be zeroed. Returns NULL, or what is wrong with the request. */
static const char *read_shares(const struct shard_machine *machine,
                               const Torc__Wire__Recover *request, uint8_t *shares)
{
    struct shard_machine_info info;
    shard_machine_info(machine, &info);
    if (info.closed && request->n_won > 0)
        return "the shard has closed its log, so it can own no vnode";
    for (size_t i = 0; i < request->n_won; i++) {
        if (request->won[i] >= vnode_count(machine))
            return "the ring does not have one of the vnodes";
        shares[request->won[i]] = SHARD_WINS;
    }
    for (size_t i = 0; i < request->n_listed; i++) {
        if (request->listed[i] >= vnode_count(machine) || shares[request->listed[i]] == SHARD_LOSES)
            return "a shard can list only vnodes that it has won";
        shares[request->listed[i]] = SHARD_WINS_LISTED;
    }
    return NULL;
}

static enum torc_status settle(struct node_core *node, struct shard_service *service,
                               const Torc__Wire__Recover *request, const char **ret_text)
{
    const struct shard_machine *machine = shard_service_machine(service);
    struct shard_database_table table;
    uint8_t *shares = base_alloc_zero(node->allocator, vnode_count(machine));
    const struct shard_settlement settlement = {
        .clock = request->clock,
        .shares = base_bytes_of(shares, vnode_count(machine)),
        .table = base_bytes_of(request->table.data, request->table.len)};
    *ret_text = read_shares(machine, request, shares);
    if (settlement.table.size > 0 && shard_database_table_read(settlement.table, &table) != TORC_OK)
        *ret_text = "the table of databases does not decode";
    enum torc_status status =
        *ret_text != NULL ? TORC_INVALID : shard_service_settle(service, &settlement, ret_text);
    base_free(node->allocator, shares, vnode_count(machine));
    return status;
}

/* ---- Both ---- */

void node_settle_receive(struct node_core *node, uint64_t route, const Torc__Wire__Recover *request)
{
    struct node_replica *replica = node_find_replica(node, request->group);
    if (replica == NULL || replica->service == NULL || replica->is_stopped) {
        node_send_recover_status(node, route, request, TORC_NOT_LEADER,
                                 "this node runs no replica of the shard");
        return;
    }
    const char *text;
    bool reports = request->step == TORC__WIRE__RECOVER__STEP__REPORT;
    enum torc_status status = reports ? shard_service_drained(replica->service, &text)
                                      : settle(node, replica->service, request, &text);
    node_wake_replica(replica);
    if (reports && status == TORC_OK) {
        send_report(node, route, request, shard_service_machine(replica->service));
        return;
    }
    Torc__Wire__RecoverReply reply = TORC__WIRE__RECOVER_REPLY__INIT;
    reply.status = (uint32_t)status;
    reply.text = (char *)(uintptr_t)text;
    reply.leader_node = shard_service_leader_node(replica->service);
    node_send_recover_reply(node, route, request, &reply);
}
