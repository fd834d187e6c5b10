/*
 * Takes replicas whose rows do not match their sums out of service, and reads a replica's rows for `torc-admin verify`.
 *
 * Rows of replicas can be compared only at the same slot. So the tool pauses all replicas of one group, and
 * learns their applied slots. Each replica then applies up to the highest of these, takes a view, and goes on.
 * The tool has the view read step by step (shard/snapshot/audit.h). Nothing is written to a log, so this works
 * at every feature level, and a tool that dies leaves nothing behind.
 */
#include "base/advice.h"
#include "shard/machine/first_count.h"
#include "shard/node/node_int.h"
#include "shard/snapshot/audit.h"

enum { PAUSE_MS_MAX = 500, HAND_OVER_MS_MAX = 2000, DAMAGED_INTERVAL_MS = 20 };

/* ---- Damaged replicas ---- */

void node_mark_damaged(struct shard_node *node, uint32_t group)
{
    struct node_replica *replica = node_find_replica(node, group);
    if (replica == NULL || replica->state != NODE_REPLICA_RUNNING || replica->trouble_stays)
        return;
    node_set_trouble(node, replica,
                     "its rows are damaged: they do not read back as they were written, and it "
                     "serves no client; " BASE_ADVICE_REPLICA);
    replica->is_damaged = true;
    node->repair_at_ms = node->now_ms;
    node->counters.damaged++;
    node->counters.damaged_group = group;
}

/* A damaged replica goes on as a follower, because its log is whole and its group may need its vote: a leader
 * finds its damage while it sends a snapshot, and so while another replica is missing. But it must not lead, or
 * it would prepare transactions on wrong rows. */
static void give_up_leading(struct shard_node *node, struct node_replica *replica)
{
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    if (info.role != CONSENSUS_LEADER) {
        replica->stop_at_ms = 0;
        return;
    }
    if (replica->stop_at_ms == 0)
        replica->stop_at_ms = node->now_ms + HAND_OVER_MS_MAX;
    if (node->now_ms >= replica->stop_at_ms) {
        shard_group_end(replica->consensus);
        replica->dirty = true;
    } else if (!info.transferring) {
        (void)node_hand_over_to(node, replica, 0 /* any voter */);
    }
}

uint64_t node_damaged_turn(struct shard_node *node)
{
    uint64_t at_ms = UINT64_MAX;
    for (size_t i = 0; node->counters.damaged > 0 && i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        if (!replica->is_damaged)
            continue;
        give_up_leading(node, replica);
        at_ms = node->now_ms + DAMAGED_INTERVAL_MS;
    }
    return at_ms;
}

void node_mark_if_sums_differ(struct shard_node *node, struct node_replica *replica)
{
    if (replica->service != NULL &&
        shard_sums_have_mismatch(shard_machine_sums(shard_service_machine(replica->service))))
        node_mark_damaged(node, replica->group);
}

/* ---- The steps of the tool ---- */

struct answer {
    enum torc_status status;
    const char *refusal; /* The end of a sentence that begins with "node N". */
    struct base_bytes payload;
    uint8_t slot[8];
};

static void refuse(struct answer *answer, enum torc_status status, const char *refusal)
{
    answer->status = status;
    answer->refusal = refusal;
}

/* Finds the audit with this id, or else a free place. NULL: there is neither. */
static struct node_audit *find_place(struct shard_node *node, uint64_t id)
{
    struct node_audit *unused = NULL;
    for (size_t i = 0; i < NODE_BACKUPS_MAX; i++) {
        if (node->audits[i].audit == NULL)
            unused = &node->audits[i];
        else if (node->audits[i].id == id)
            return &node->audits[i];
    }
    return unused;
}

static void drop(struct node_audit *place)
{
    snapshot_audit_free(place->audit);
    *place = (struct node_audit){0};
}

static void pause_after(struct node_replica *replica, uint64_t slot, uint64_t until_ms)
{
    shard_group_pause_after(replica->consensus, slot, until_ms);
    replica->dirty = true;
}

/* Takes the steps PAUSE and VIEW. */
static void approach(struct shard_node *node, struct node_audit *place,
                     const Torc__Wire__Backup *request, struct answer *answer)
{
    struct node_replica *replica = node_find_replica(node, request->group);
    struct consensus_info info;
    if (replica == NULL || replica->service == NULL || replica->trouble_stays || node->greeting) {
        refuse(answer, TORC_NOT_FOUND, "has no running replica of the shard");
        return;
    }
    shard_group_info(replica->consensus, &info);
    if (request->step == TORC__WIRE__BACKUP__STEP__PAUSE) {
        pause_after(replica, info.applied, node->now_ms + PAUSE_MS_MAX);
        base_put_le64(answer->slot, info.applied);
        answer->payload = base_bytes_of(answer->slot, sizeof(answer->slot));
    } else if (info.applied < request->slot) {
        pause_after(replica, request->slot, node->now_ms + PAUSE_MS_MAX);
        refuse(answer, TORC_BUSY, "is behind the other replicas");
    } else if (info.applied > request->slot) {
        pause_after(replica, 0, 0);
        refuse(answer, TORC_STALE, "has applied further entries meanwhile");
    } else {
        pause_after(replica, 0, 0);
        drop(place);
        *place = (struct node_audit){.id = request->cut,
                                     .group = replica->group,
                                     .audit = snapshot_audit_new(node->allocator, node->kv,
                                                                 replica->group,
                                                                 replica->birth.vnode_bits),
                                     .used_ms = node->now_ms};
    }
}

static void read_on(struct shard_node *node, struct node_audit *place, struct answer *answer)
{
    if (place->audit == NULL) {
        refuse(answer, TORC_NOT_FOUND, "has restarted, or has waited too long for the next step");
        return;
    }
    place->used_ms = node->now_ms;
    answer->status = snapshot_audit_step(place->audit, &answer->payload);
    if (answer->status != TORC_DAMAGED)
        return;
    answer->refusal = "has rows that do not read back as they were written";
    node_mark_damaged(node, place->group);
    drop(place);
}

void node_handle_verify(struct shard_node *node, uint64_t route, const Torc__Wire__Backup *request)
{
    struct answer answer = {.status = TORC_OK};
    struct node_audit *place = find_place(node, request->cut);
    if (place == NULL)
        refuse(&answer, TORC_FULL, "is busy with other runs of verify");
    else if (request->step == TORC__WIRE__BACKUP__STEP__SUM)
        read_on(node, place, &answer);
    else if (request->step == TORC__WIRE__BACKUP__STEP__DROP)
        drop(place);
    else
        approach(node, place, request, &answer);
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    result.id = request->id;
    result.status = answer.status;
    if (answer.refusal != NULL)
        result.text = (char *)(uintptr_t)answer.refusal;
    node_send(node, 0, route, WIRE_TYPE_BACKUP_REPLY, &result.base, answer.payload);
}

void node_audits_drop(struct shard_node *node, uint64_t unused_ms)
{
    for (size_t i = 0; i < NODE_BACKUPS_MAX; i++) {
        if (node->audits[i].audit != NULL && node->now_ms - node->audits[i].used_ms >= unused_ms)
            drop(&node->audits[i]);
    }
}
