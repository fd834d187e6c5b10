#include "admin/inspect/verify/rows.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/array.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/call.h"
#include "admin/client/map.h"
#include "lib/base/assert.h"
#include "lib/base/entropy.h"

enum {
    STEP_TIMEOUT_MS = 1000,
    SUM_TIMEOUT_MS = 20000,
    CATCH_UP_MS = 5000, /* A replica gets so long to apply what the others have applied. */
    TRIES_MAX = 4,
    SUM_SIZE = 16,
    LINE_INTERVAL_MS = 5000,
};

struct replica {
    uint32_t node;
    const char *address;
    struct admin_caller *caller;
    /* The status of the last step. TORC_OK, TORC_BUSY: the replica still takes part. */
    enum torc_status status;
    struct admin_text refusal; /* The end of a sentence that begins with "node N". */
    uint8_t *sums;             /* The result of shard/snapshot/audit.h, or NULL. */
};

struct comparison {
    uint32_t shard;
    uint64_t id, questions, slot;
    size_t sums_size;
    struct replica *replicas;
    size_t count;
    json_t *flaws, *uncompared;
    FILE *out; /* For lines of progress, or NULL. */
    uint64_t began_ms, line_ms;
};

/* Sets the replica's status, and returns the payload of the answer. */
static struct base_bytes ask(struct comparison *run, struct replica *replica,
                             enum admin_verify_step step)
{
    const struct admin_step_question question = {
        step,    run->shard, ++run->questions,
        run->id, run->slot,  step == ADMIN_STEP_SUM ? SUM_TIMEOUT_MS : STEP_TIMEOUT_MS};
    struct base_bytes payload;
    const char *text;
    replica->status = admin_caller_ask_step(replica->caller, replica->address, replica->node,
                                            question, &text, &payload);
    replica->refusal = admin_text("%s", text);
    return payload;
}

/* ---- Views at one slot ---- */

static void pause_all(struct comparison *run)
{
    for (size_t i = 0; i < run->count; i++) {
        struct replica *replica = &run->replicas[i];
        struct base_bytes slot = ask(run, replica, ADMIN_STEP_PAUSE);
        if (replica->status != TORC_OK)
            continue;
        replica->status = TORC_BUSY;
        if (slot.size == sizeof(run->slot) && base_get_le64(slot.data) > run->slot)
            run->slot = base_get_le64(slot.data);
    }
}

/* Returns false if a replica has missed the slot, and another try may help. */
static bool take_views(struct comparison *run)
{
    /* DROP opens the connections, so that clients do not wait for that. */
    for (size_t i = 0; i < run->count; i++)
        (void)ask(run, &run->replicas[i], ADMIN_STEP_DROP);
    pause_all(run);
    struct admin_wait wait = admin_wait_for(CATCH_UP_MS, 1 /* pause_ms */);
    bool waits;
    do {
        waits = false;
        for (size_t i = 0; i < run->count; i++) {
            if (run->replicas[i].status == TORC_BUSY)
                (void)ask(run, &run->replicas[i], ADMIN_STEP_VIEW);
            waits |= run->replicas[i].status == TORC_BUSY;
        }
    } while (waits && admin_wait_next(&wait));
    bool missed = false;
    for (size_t i = 0; i < run->count; i++)
        missed |= run->replicas[i].status == TORC_STALE || run->replicas[i].status == TORC_TIMEOUT;
    return !missed;
}

static void show_progress(struct comparison *run, uint32_t node)
{
    if (run->out == NULL || admin_now_ms() - run->line_ms < LINE_INTERVAL_MS)
        return;
    run->line_ms = admin_now_ms();
    fprintf(run->out, "node %u has been reading its rows for %s\n", node,
            admin_duration(run->line_ms - run->began_ms).text);
}

/* The replicas take turns, so that no view stays unused for long. */
static void read_views(struct comparison *run)
{
    for (size_t i = 0; i < run->count; i++) {
        enum torc_status *status = &run->replicas[i].status;
        *status = *status == TORC_OK ? TORC_BUSY : *status == TORC_BUSY ? TORC_TIMEOUT : *status;
    }
    for (bool reads = true; reads;) {
        reads = false;
        for (size_t i = 0; i < run->count; i++) {
            struct replica *replica = &run->replicas[i];
            if (replica->status != TORC_BUSY)
                continue;
            struct base_bytes sums = ask(run, replica, ADMIN_STEP_SUM);
            reads |= replica->status == TORC_BUSY;
            show_progress(run, replica->node);
            if (replica->status == TORC_OK && sums.size != run->sums_size) {
                replica->status = TORC_MALFORMED;
                replica->refusal = admin_text("gives an answer that cannot be read");
            }
            if (replica->status != TORC_OK)
                continue;
            replica->sums = malloc(sums.size);
            TORC_ASSERT(replica->sums != NULL);
            memcpy(replica->sums, sums.data, sums.size);
            (void)ask(run, replica, ADMIN_STEP_DROP);
        }
    }
}

/* ---- Judging ---- */

static struct admin_text keys_text(struct base_bytes sums)
{
    uint64_t keys = 0;
    for (size_t at = SUM_SIZE; at < sums.size; at += SUM_SIZE)
        keys += base_get_le64(sums.data + at);
    return admin_count(keys);
}

json_t *admin_rows_difference(uint32_t shard, struct admin_stored_rows one,
                              struct admin_stored_rows other)
{
    TORC_ASSERT(one.sums.size == other.sums.size);
    size_t vnodes = 0, first = 0;
    if (base_bytes_equal(one.sums, other.sums))
        return NULL;
    for (size_t at = SUM_SIZE; at < one.sums.size; at += SUM_SIZE) {
        if (memcmp(one.sums.data + at, other.sums.data + at, SUM_SIZE) != 0 && vnodes++ == 0)
            first = at / SUM_SIZE - 1;
    }
    if (vnodes == 0)
        return json_sprintf("shard %u: nodes %u and %u have the same keys, but another expiry "
                            "index, or other request records or transactions",
                            shard, one.node, other.node);
    return json_sprintf("shard %u: node %u has %s keys and node %u has %s; their rows differ in "
                        "%zu vnodes, from vnode %zu on",
                        shard, one.node, keys_text(one.sums).text, other.node,
                        keys_text(other.sums).text, vnodes, first);
}

static void compare(struct comparison *run, const struct replica *one, const struct replica *other)
{
    json_t *flaw = admin_rows_difference(
        run->shard, (struct admin_stored_rows){one->node, base_bytes_of(one->sums, run->sums_size)},
        (struct admin_stored_rows){other->node, base_bytes_of(other->sums, run->sums_size)});
    if (flaw != NULL)
        json_array_append_new(run->flaws, flaw);
}

static void leave_out(struct comparison *run, uint32_t node, const char *reason)
{
    json_array_append_new(run->uncompared,
                          json_sprintf("shard %u: node %u %s", run->shard, node, reason));
}

static void judge(struct comparison *run)
{
    for (size_t i = 0; i < run->count; i++) {
        const struct replica *replica = &run->replicas[i];
        if (replica->sums == NULL && replica->status == TORC_DAMAGED)
            json_array_append_new(run->flaws, json_sprintf("shard %u: node %u %s", run->shard,
                                                           replica->node, replica->refusal.text));
        else if (replica->sums == NULL)
            leave_out(run, replica->node, replica->refusal.text);
        for (size_t j = 0; j < i && replica->sums != NULL; j++) {
            if (run->replicas[j].sums != NULL)
                compare(run, &run->replicas[j], replica);
        }
    }
}

/* ---- The replicas ---- */

/* Returns why the node's replica has stopped for good, or NULL. */
static const char *damage_of(const struct admin_node_report *report, uint32_t shard)
{
    const struct admin_replica_report *replica = admin_report_replica(report, shard);
    if (replica != NULL && replica->lost)
        return replica->trouble;
    return admin_report_is_in_trouble(report) ? report->trouble : NULL;
}

static void add_replica(struct comparison *run, const struct admin_status *status, uint32_t id)
{
    const struct admin_status_node *node = admin_status_answering(status, id);
    const char *damage = node == NULL ? NULL : damage_of(node->report, run->shard);
    if (node == NULL)
        leave_out(run, id, "does not answer");
    else if (damage != NULL)
        json_array_append_new(
            run->flaws,
            json_sprintf("shard %u: the replica on node %u is lost: %s", run->shard, id, damage));
    else
        run->replicas[run->count++] = (struct replica){
            .node = id, .address = node->address, .caller = admin_caller_new(&status->cluster)};
}

static struct comparison comparison_of(const struct admin_status *status, uint32_t shard,
                                       size_t replicas_max)
{
    struct comparison run = {.shard = shard,
                             .sums_size = (1 + admin_map_vnode_count(status->map)) * SUM_SIZE,
                             .replicas = admin_array(replicas_max + 1, sizeof(struct replica))};
    base_entropy_fill(&run.id, sizeof(run.id));
    return run;
}

static void read_rows(struct comparison *run)
{
    for (int tries = 1; !take_views(run) && tries < TRIES_MAX; tries++)
        continue;
    read_views(run);
}

static void comparison_fini(struct comparison *run)
{
    for (size_t i = 0; i < run->count; i++) {
        admin_caller_free(run->replicas[i].caller);
        free(run->replicas[i].sums);
    }
    free(run->replicas);
}

void admin_verify_rows(const struct admin_status *status, const struct cluster_map_group *group,
                       json_t *flaws, json_t *uncompared)
{
    struct comparison run = comparison_of(status, group->id, group->replica_count);
    run.flaws = flaws;
    run.uncompared = uncompared;
    for (size_t i = 0; i < group->replica_count; i++)
        add_replica(&run, status, group->replicas[i].node);
    read_rows(&run);
    judge(&run);
    comparison_fini(&run);
}

enum torc_status admin_rows_read(const struct admin_status *status, uint32_t shard, uint32_t node,
                                 FILE *out, struct admin_text *ret_refusal)
{
    const struct admin_status_node *asked = admin_status_answering(status, node);
    *ret_refusal = admin_text("does not answer");
    if (asked == NULL)
        return TORC_TIMEOUT;
    struct comparison run = comparison_of(status, shard, 1);
    run.out = out;
    run.began_ms = run.line_ms = admin_now_ms();
    run.replicas[run.count++] = (struct replica){
        .node = node, .address = asked->address, .caller = admin_caller_new(&status->cluster)};
    read_rows(&run);
    enum torc_status result = run.replicas[0].sums != NULL ? TORC_OK : run.replicas[0].status;
    *ret_refusal = run.replicas[0].refusal;
    comparison_fini(&run);
    return result;
}
