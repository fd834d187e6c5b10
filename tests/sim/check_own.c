/*
 * Checks every answer about keys that one client at a time owns: the exact result, and that
 * versions rise with each write. It is the only checker that sees wrong results of single
 * operations, such as a bit count or a condition. shard/machine/requests/ops.c keeps this rule.
 *
 * Stale reads may return an older value, but none that is older than the client allows.
 */
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "tests/sim/owned_keys.h"
#include "tests/sim/owned_model.h"
#include "tests/sim/sim.h"

void own_released(struct sim *sim, struct sim_task *task)
{
    sim->keys[task->key].owned.busy = task->owns_key = false;
}

bool own_check_holds(struct sim *sim, const struct sim_task *task, uint64_t now_ms)
{
    struct sim_owned *owned = &sim->keys[task->key].owned;
    owned_expire(owned, now_ms);
    return task->op.type != WIRE_OP_CHECK || owned_condition_holds(owned, &task->op);
}

/* ---- Stale reads ---- */

/* Notes the present value. It may have been there since the operation was asked for. */
static void note_value(struct sim_owned *owned, uint64_t asked_us, uint64_t now_us)
{
    struct sim_owned_state *last =
        &owned->past[(owned->past_count + SIM_OWNED_STATES - 1) % SIM_OWNED_STATES];
    last->until_us = now_us; /* The first time this is an unused place of the ring. */
    owned->past[owned->past_count++ % SIM_OWNED_STATES] = (struct sim_owned_state){
        .from_us = asked_us,
        .until_us = UINT64_MAX,
        .value = base_hash(base_bytes_of(owned->value, owned->size)),
        .present = owned->present,
        .expires = owned->expiry_ms != 0,
    };
}

/* Returns true if a read of this value may have this result. A value that expires may be gone
 * already. */
static bool is_possible(const struct sim_owned_state *state, const struct wire_result *result)
{
    if (result->kind == WIRE_RESULT_NIL)
        return !state->present || state->expires;
    return result->kind == WIRE_RESULT_BYTES && state->present &&
           state->value == base_hash(result->bytes);
}

/* The result must be a value that the key had within the age that the client allows. Clocks run at
 * half to twice the true rate, so twice that age counts. */
static void check_stale(struct sim *sim, const struct sim_task *task, const struct sim_owned *owned,
                        const struct wire_result *result)
{
    uint64_t age_us = 2000ull * task->stale_ms + 1000;
    uint64_t from_us = task->asked_us > age_us ? task->asked_us - age_us : 0;
    uint32_t kept = owned->past_count < SIM_OWNED_STATES ? owned->past_count : SIM_OWNED_STATES;
    uint64_t first_us = UINT64_MAX;
    for (uint32_t i = 0; i < kept; i++) {
        first_us = owned->past[i].from_us < first_us ? owned->past[i].from_us : first_us;
        if (owned->past[i].until_us >= from_us && is_possible(&owned->past[i], result))
            return;
    }
    if (owned->past_count > SIM_OWNED_STATES && first_us > from_us)
        return; /* The ring does not go back so far. */
    /* Before the first write was answered, the key may have been absent. */
    bool young = owned->past_count == 0 || owned->first_us >= from_us;
    if (!young || result->kind != WIRE_RESULT_NIL)
        sim_fail(sim, "own", "a read of %s that may be %u ms old answers %d '%.*s', which is older",
                 sim->keys[task->key].name, task->stale_ms, (int)result->kind,
                 (int)result->bytes.size, (const char *)result->bytes.data);
}

/* ---- Outcomes ---- */

/* Gives the key another name, so that nobody reads what the unknown operation may still write. */
static void rename_key(struct sim_key *key)
{
    uint32_t generation = key->owned.generation + 1;
    key->owned = (struct sim_owned){.generation = generation};
    char first[SIM_KEY_SIZE_MAX + 1];
    memcpy(first, key->name, sizeof(first));
    first[strcspn(first, "-")] = '\0';
    int size = snprintf(key->name, sizeof(key->name), "%.52s-%u", first, generation);
    TORC_ASSERT(size > 0 && (size_t)size < sizeof(key->name));
}

void own_abandoned(struct sim *sim, struct sim_task *task)
{
    if (task->owns_key)
        rename_key(&sim->keys[task->key]);
    task->owns_key = false;
}

static bool is_as_expected(const struct owned_answer *answer, const struct wire_result *result)
{
    bool tells = answer->kind == WIRE_RESULT_INTEGER || answer->kind == WIRE_RESULT_BYTES ||
                 answer->kind == WIRE_RESULT_STAT;
    return result->kind == answer->kind && result->error == answer->error &&
           (!tells || result->number == (uint64_t)answer->number) &&
           result->bytes.size == answer->size &&
           memcmp(result->bytes.data, answer->bytes, answer->size) == 0;
}

static void check_answer(struct sim *sim, const struct sim_task *task, struct sim_owned *owned,
                         const struct router_outcome *outcome)
{
    const struct wire_result *result = outcome->result;
    struct owned_answer answer = {0};
    owned_apply(owned, &task->op, base_hlc_to_ms(outcome->clock),
                sim->options.limits.value_size_max, &answer);
    if (!is_as_expected(&answer, result))
        sim_fail(sim, "own",
                 "operation %d (%d, %llu, %llu, %d) on %s answers %d %d %lld '%.*s' and should "
                 "answer %d %d %lld '%.*s'",
                 (int)task->op.type, (int)task->op.condition, (unsigned long long)task->op.a,
                 (unsigned long long)task->op.b, (int)task->op.flags, sim->keys[task->key].name,
                 (int)result->kind, (int)result->error, (long long)result->number,
                 (int)result->bytes.size, (const char *)result->bytes.data, (int)answer.kind,
                 (int)answer.error, (long long)answer.number, (int)answer.size,
                 (const char *)answer.bytes);
    /* An absent key has the version of its vnode, which other keys raise. */
    bool fits = answer.wrote     ? result->version > owned->version
                : owned->present ? result->version == owned->version
                                 : result->version >= owned->version;
    if (!fits)
        sim_fail(sim, "own", "operation %d on %s is at version %llu, after version %llu",
                 (int)task->op.type, sim->keys[task->key].name, (unsigned long long)result->version,
                 (unsigned long long)owned->version);
    owned->version = result->version;
    if (answer.wrote && owned->past_count == 0)
        owned->first_us = sim->now_us;
    if (answer.wrote)
        note_value(owned, task->asked_us, sim->now_us);
    sim->coverage->own_answers++;
}

void own_heard(struct sim *sim, struct sim_task *task, const struct router_outcome *outcome)
{
    struct sim_key *key = &sim->keys[task->key];
    if (!task->owns_key)
        return;
    key->owned.busy = task->owns_key = false;
    if (outcome->type == ROUTER_UNKNOWN)
        rename_key(key);
    else if (outcome->type == ROUTER_ANSWERED && task->stale_ms > 0)
        check_stale(sim, task, &key->owned, outcome->result);
    else if (outcome->type == ROUTER_ANSWERED)
        check_answer(sim, task, &key->owned, outcome);
}
