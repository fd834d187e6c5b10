/*
 * `stages`: at rest no stage of a long transaction is left, and no row of a part. Otherwise keys stay locked,
 * or disk space is lost. shard/leader/upkeep.c keeps this rule.
 * A shard also keeps each stage open that it has voted for, and owns all keys that its stages have locked.
 * Otherwise it loses its share of a commit. shard/machine/locks/stages.c and staging.c keep these rules.
 *
 * `backup`: a node refuses a hold while it leads a shard with a stage that is committed or voted for. The
 * backup would have only some of the transaction's writes. shard/node/backup/backups.c keeps this rule.
 *
 * `progress`: without faults, no part waits until its deadline, and no commit until a move gives up. Such waits
 * are circles that only a timeout breaks.
 */
#include "shard/machine/format/keys.h"
#include "shard/machine/locks/stages.h"
#include "tests/sim/sim.h"

/* ---- Rows ---- */

bool check_stages_stored(const struct sim_host *host, struct store_kv *kv, uint32_t group)
{
    uint8_t first[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    struct base_bytes key, value;
    if (host->corrupt_groups != 0)
        return false;
    shard_key_state_write(first, group);
    shard_key_state_write(end, group);
    first[SHARD_KEY_SPACE_SIZE] = 't'; /* Stages have this letter, and parts the next one. */
    end[SHARD_KEY_SPACE_SIZE] = 'v';
    struct store_iterator *rows = store_kv_iterate(kv, NULL, base_bytes_of(first, sizeof(first)),
                                                   base_bytes_of(end, sizeof(end)));
    bool has_row = store_iterator_next(rows, &key, &value) == TORC_OK;
    store_iterator_free(rows);
    return has_row;
}

static bool leader_has_stage(struct sim *sim, uint32_t group)
{
    const struct sim_host *leader = host_leader(sim, group);
    return leader != NULL && (shard_stages_first(shard_node_machine(leader->node, group)) != NULL ||
                              check_stages_stored(leader, leader->gather, group));
}

/* check_rows.c later compares the rows of followers with those of their leaders. */
void check_stages_go(struct sim *sim)
{
    enum { STEP_US = 100000, STAGES_US_MAX = 30000000 };
    uint64_t deadline_us = sim->now_us + STAGES_US_MAX;
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        while (leader_has_stage(sim, g)) {
            if (sim->now_us > deadline_us)
                sim_fail(sim, "stages", "group %u still has a stage or a part after %d us at rest",
                         g, STAGES_US_MAX);
            sim_run_until(sim, sim->now_us + STEP_US);
        }
    }
}

/* ---- After each entry ---- */

static bool is_open(const struct shard_machine *machine, struct base_bytes key)
{
    const struct shard_stage *at = shard_stages_first(machine);
    while (at != NULL && !base_bytes_equal(base_bytes_of(at->key, sizeof(at->key)), key))
        at = at->next;
    return at != NULL && at->state == SHARD_STAGE_OPEN;
}

static bool keeps_votes(const struct shard_machine *machine)
{
    const struct txn_participant *participant = shard_machine_participant(machine);
    const struct txn_prepared *prepared;
    struct txn_lock_want lock;
    for (size_t i = 0; (prepared = txn_participant_prepared(participant, i)) != NULL; i++) {
        for (const struct txn_lock *at = NULL; txn_hold_next(&prepared->hold, &at, &lock);) {
            if (base_key_read(lock.key).kind == BASE_KEY_STAGE && !is_open(machine, lock.key))
                return false;
        }
    }
    return true;
}

void check_stages_applied(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct shard_machine *machine = shard_node_machine(host->node, group);
    if (machine == NULL)
        return;
    if (!keeps_votes(machine))
        sim_fail(sim, "stages", "group %u: node %u has voted for a stage that is not open", group,
                 host->id);
    for (uint32_t vnode = 0;
         shard_stages_first(machine) != NULL && vnode < 1U << sim->options.vnode_bits; vnode++) {
        if (shard_stage_in_vnode(machine, vnode) != NULL && !shard_machine_owns(machine, vnode))
            sim_fail(sim, "stages", "group %u: node %u has a stage in vnode %u, which has left",
                     group, host->id, vnode);
    }
}

/* ---- Backups ---- */

static bool leads_commit(const struct sim_host *host, uint32_t group)
{
    const struct shard_machine *machine = shard_node_machine(host->node, group);
    struct consensus_info info;
    if (machine == NULL || !shard_node_replica_info(host->node, group, &info) || !info.serving)
        return false;
    const struct txn_locks *locks = txn_participant_locks(shard_machine_participant(machine));
    for (const struct shard_stage *at = shard_stages_first(machine); at != NULL; at = at->next) {
        if (at->state == SHARD_STAGE_COMMITTED ||
            txn_locks_holder(locks, base_bytes_of(at->key, sizeof(at->key))) != NULL)
            return true;
    }
    return false;
}

static const void *body_of(struct sim *sim, const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    if (wire_body_read(sim->arena, envelope, &body) != TORC_OK)
        sim_fail(sim, "codec", "a message about a backup does not decode");
    return body;
}

void check_hold_asked(struct sim *sim, const struct sim_host *host,
                      const struct wire_envelope *envelope)
{
    const Torc__Wire__Backup *request = body_of(sim, envelope);
    for (uint32_t g = 1; g <= sim->group_last && request->id != 0; g++) {
        if (leads_commit(host, g))
            sim->stages.forbidden_holds[host->index] = request->id;
    }
}

/* Only the holds of fault_stages.c have an id, which is also their cut. */
void check_hold_answered(struct sim *sim, const struct sim_host *host,
                         const struct wire_envelope *envelope)
{
    const Torc__Wire__Result *result = body_of(sim, envelope);
    sim->coverage->holds_put_off += result->status == TORC_BUSY;
    if (result->id == 0 || result->status != TORC_OK)
        return;
    if (result->id == sim->stages.forbidden_holds[host->index])
        sim_fail(sim, "backup", "node %u holds its state amid the commit of a long transaction",
                 host->id);
    faults_end_backup(sim, host, result->id);
}

/* ---- Waits ---- */

bool stages_are_undisturbed(const struct sim_options *options)
{
    return (options->faults & ~(UINT64_C(1) << SIM_FAULT_moves)) == 0 &&
           !options->narrowing.recover && options->node.records_bytes_max >= 1 << 20 &&
           options->node.waiting_bytes_max == 0 && options->node.credit > 2 * options->clients;
}

void check_stage_waited(struct sim *sim, const struct sim_request *request, uint64_t number)
{
    enum { ROUNDS_MAX = 16, COMMIT_US_MAX = 300000 };
    const struct sim_options *options = &sim->options;
    uint64_t round_us = options->sync_us_max + 2 * (options->delay_us_max + options->turn_us_max);
    uint64_t waited_us = sim->now_us - request->asked_us;
    uint64_t most_us = request->stage_op == WIRE_OP_STAGE_COMMIT
                           ? COMMIT_US_MAX
                           : options->request_timeout_ms * UINT64_C(1000) / 4 * 3;
    if (request->stage_op != 0 && stages_are_undisturbed(options) &&
        waited_us > most_us + ROUNDS_MAX * round_us)
        sim_fail(sim, "progress", "request %llu, a %s, waits for %llu us without any fault",
                 (unsigned long long)number, sim_op_name(request->stage_op),
                 (unsigned long long)waited_us);
}

/* ---- Coverage ---- */

void stages_note_sent(struct sim *sim, const struct wire_request *request, struct sim_request *kept)
{
    struct wire_op first, second = {.type = 0};
    size_t cursor = 0;
    if (!wire_op_next(request, &cursor, &first) ||
        wire_op_info(first.type)->kind != WIRE_KIND_STAGE)
        return;
    (void)wire_op_next(request, &cursor, &second);
    kept->stage_op = first.type;
    kept->opens_stage = first.type == WIRE_OP_STAGE && first.a == 0;
    sim->coverage->parts_locking += second.type == WIRE_OP_STAT;
    sim->coverage->parts_continuing += second.type == WIRE_OP_STORE_MORE;
    sim->coverage->long_commits_spread += second.type == WIRE_OP_STAGE_COMMIT;
    if (first.type == WIRE_OP_STAGE_COMMIT)
        faults_meet_commit(sim, first.key);
}

void stages_note_answer(struct sim *sim, const struct sim_request *request,
                        const struct wire_answer *answer)
{
    struct sim_coverage *coverage = sim->coverage;
    bool is_done = answer->status == WIRE_DONE && request->dones == 0;
    bool has_failed = answer->status == WIRE_CHECK_FAILED;
    uint64_t why = answer->detail >> 32;
    if (request->stage_op == WIRE_OP_STAGE_COMMIT) {
        coverage->long_commits += is_done;
        coverage->long_commits_refused += has_failed;
    } else if (request->stage_op == WIRE_OP_STAGE) {
        coverage->parts_staged += is_done;
        coverage->parts_in_conflict += has_failed && why == WIRE_PART_CHECK;
        coverage->parts_moved += has_failed && why == WIRE_PART_MOVED;
        /* A later part gets the same answer if its stage has ended. */
        coverage->parts_giving_way += has_failed && why == WIRE_PART_AGAIN && request->opens_stage;
    }
}

void stages_note_step(struct sim *sim, uint32_t group, const struct wire_op *step)
{
    const struct sim_host *leader = host_leader(sim, group);
    if (leader == NULL)
        return;
    const struct shard_stage *stage =
        shard_stage_to_finish(shard_node_machine(leader->node, group), step->a);
    sim->coverage->stages_abandoned += stage != NULL && stage->state == SHARD_STAGE_OPEN;
}
