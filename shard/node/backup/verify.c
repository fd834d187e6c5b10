/*
 * Reads a replica's rows for `torc-admin verify`.
 *
 * Rows of replicas can be compared only at the same slot. So the tool pauses all replicas of one group, and
 * learns their applied slots. Each replica then applies up to the highest of these, takes a view, and goes on.
 * The tool has the view read step by step (shard/snapshot/audit.h). Nothing is written to a log, so a tool
 * that dies leaves nothing behind.
 */
#include "shard/node/backup/backups_int.h"
#include "shard/snapshot/audit.h"

enum { PAUSE_MS_MAX = 500 };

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
static struct node_audit *find_place(struct node_backups *backups, uint64_t id)
{
    struct node_audit *unused = NULL;
    for (size_t i = 0; i < NODE_BACKUPS_MAX; i++) {
        if (backups->audits[i].audit == NULL)
            unused = &backups->audits[i];
        else if (backups->audits[i].id == id)
            return &backups->audits[i];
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
    node_wake_replica(replica);
}

/* Takes the steps PAUSE and VIEW. */
static void approach(struct node_core *node, struct node_audit *place,
                     const Torc__Wire__Backup *request, struct answer *answer)
{
    struct node_replica *replica = node_find_replica(node, request->group);
    struct consensus_info info;
    if (replica == NULL || replica->service == NULL || replica->trouble_stays || node->greeting) {
        refuse(answer, TORC_NOT_FOUND, "has no running replica of the shard");
        return;
    }
    if (node_holds(node)) {
        refuse(answer, TORC_NOT_FOUND,
               "takes part in a recovery from a lost majority, which has not ended");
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

static void send_answer(struct node_core *node, uint64_t route, uint64_t id,
                        const struct answer *answer)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    result.id = id;
    result.status = answer->status;
    if (answer->refusal != NULL)
        result.text = (char *)(uintptr_t)answer->refusal;
    node_send(node, 0, route, WIRE_TYPE_BACKUP_REPLY, &result.base, answer->payload);
}

/* Answers the parked SUM, unless its rows are still on their way. */
static void read_on(struct node_core *node, struct node_audit *place)
{
    struct answer answer = {0};
    answer.status = snapshot_audit_step(place->audit, &answer.payload);
    if (answer.status == TORC_IO)
        return;
    if (answer.status == TORC_DAMAGED)
        answer.refusal = "has rows that do not read back as they were written";
    place->parked.is_set = false;
    send_answer(node, place->parked.route, place->parked.id, &answer);
    if (answer.status != TORC_DAMAGED)
        return;
    node_mark_damaged(node, place->group);
    drop(place);
}

void node_handle_verify(struct node_backups *backups, uint64_t route,
                        const Torc__Wire__Backup *request)
{
    struct node_core *node = backups->node;
    struct answer answer = {.status = TORC_OK};
    struct node_audit *place = find_place(backups, request->cut);
    bool sums = request->step == TORC__WIRE__BACKUP__STEP__SUM;
    if (place != NULL && sums && place->audit != NULL) {
        place->used_ms = node->now_ms;
        place->parked = (struct node_parked){.is_set = true, .route = route, .id = request->id};
        read_on(node, place);
        return;
    }
    if (place == NULL)
        refuse(&answer, TORC_FULL, "is busy with other runs of verify");
    else if (sums)
        refuse(&answer, TORC_NOT_FOUND, "has restarted, or has waited too long for the next step");
    else if (request->step == TORC__WIRE__BACKUP__STEP__DROP)
        drop(place);
    else
        approach(node, place, request, &answer);
    send_answer(node, route, request->id, &answer);
}

void node_audits_resume(struct node_backups *backups)
{
    for (size_t i = 0; i < NODE_BACKUPS_MAX; i++) {
        if (backups->audits[i].parked.is_set)
            read_on(backups->node, &backups->audits[i]);
    }
}

void node_audits_drop(struct node_backups *backups, uint64_t unused_ms)
{
    for (size_t i = 0; i < NODE_BACKUPS_MAX; i++) {
        if (backups->audits[i].audit != NULL &&
            backups->node->now_ms - backups->audits[i].used_ms >= unused_ms)
            drop(&backups->audits[i]);
    }
}
