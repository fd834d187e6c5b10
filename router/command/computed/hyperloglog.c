/*
 * router/command/computed/hyperloglog -- PFCOUNT and PFMERGE. Both merge the registers of their keys in
 * computing->second. computing->value keeps the header of the first key.
 */
#include "lib/wire/replies.h"
#include "router/command/command_int.h"
#include "router/command/computation.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"
#include "lib/value/hll.h"

/* ---- The estimate: algorithm 6 of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog
 * sketches" (2017). ---- */

/* Corrects for the share x of registers that are still 0. */
static double sigma(double x)
{
    double sum = x, before = -1;
    for (double weight = 1; sum != before; weight += weight) {
        before = sum;
        x *= x;
        sum += x * weight;
    }
    return sum;
}

/* The square root of a number in (0, 1], by Newton's method. Cores do not use libm. */
static double root(double x)
{
    double guess = 1;
    for (double next; (next = (guess + x / guess) / 2) < guess;)
        guess = next;
    return guess;
}

/* Corrects for registers that are full. x is the share of the others. */
static double tau(double x)
{
    double sum = 1 - x, before = -1;
    if (x == 0 || x == 1)
        return 0;
    for (double weight = 0.5; sum != before; weight /= 2) {
        before = sum;
        x = root(x);
        sum -= (1 - x) * (1 - x) * weight;
    }
    return sum / 3;
}

static int64_t estimate(const uint8_t *registers)
{
    const double m = VALUE_HLL_REGISTERS, alpha = 0.7213475204444817; /* 1 / (2 ln 2) */
    uint32_t with_rank[VALUE_HLL_RANK_LIMIT] = {0};
    for (size_t i = 0; i < VALUE_HLL_REGISTERS; i++)
        with_rank[registers[i]]++;
    if (with_rank[0] == VALUE_HLL_REGISTERS)
        return 0;
    double sum = m * tau(1 - with_rank[VALUE_HLL_RANK_MAX] / m);
    for (size_t rank = VALUE_HLL_RANK_MAX - 1; rank > 0; rank--)
        sum = (sum + with_rank[rank]) / 2;
    sum += m * sigma(with_rank[0] / m);
    if (sum <= alpha * m * m / 0x1p63) /* Only made-up registers get so high. */
        return INT64_MAX;
    double count = alpha * m * m / sum;
    return (int64_t)count + (count - (double)(int64_t)count >= 0.5);
}

/* ---- Both commands ---- */

static bool plan_reads(struct router_planning *planning)
{
    if (planning->plan->op_count <= WIRE_OPS_BASIC_MAX)
        return router_planning_simple(planning, WIRE_OP_GET, NULL);
    base_builder_format(planning->error, WIRE_REPLY(MANY_KEYS), (unsigned)WIRE_OPS_BASIC_MAX);
    return false;
}

static void fail(struct router_computing *computing, enum wire_error error)
{
    base_builder_text(&computing->reply, "-");
    router_key_error(computing->command, error, &computing->reply);
    base_builder_text(&computing->reply, "\r\n");
}

/* The first key that is no valid HyperLogLog makes the reply. */
static void take(struct router_computing *computing, size_t source, struct base_bytes value)
{
    if (computing->reply.size > 0)
        return;
    if (computing->source->kind == WIRE_RESULT_NIL)
        value = value_hll_empty();
    if (value_hll_form(value) == VALUE_HLL_NONE) {
        fail(computing, computing->source->kind == WIRE_RESULT_ERROR ? computing->source->error
                                                                     : WIRE_ERROR_NOT_HLL);
        return;
    }
    if (source == 0) {
        base_builder_append(&computing->value, base_bytes_of(value.data, VALUE_HLL_HEADER_SIZE));
        memset(base_builder_resize(&computing->second, VALUE_HLL_REGISTERS), 0,
               VALUE_HLL_REGISTERS);
    }
    computing->any_dense |= value_hll_form(value) == VALUE_HLL_DENSE;
    if (!value_hll_merge(value, computing->second.data))
        fail(computing, WIRE_ERROR_HLL_DAMAGED);
}

/* ---- PFCOUNT ---- */

/* A key that Redis has counted has its count in the header. torc stores none, so that PFCOUNT only reads. */
static void count_take(struct router_computing *computing, size_t source, struct base_bytes value)
{
    uint64_t count;
    if (computing->arg_count == 2 && value_hll_form(value) != VALUE_HLL_NONE &&
        value_hll_stored_count(value, &count))
        router_reply_integer(&computing->reply, (int64_t)count);
    else
        take(computing, source, value);
}

static enum router_computed count_compute(struct router_computing *computing)
{
    if (computing->reply.size == 0 && computing->any_taken)
        router_reply_integer(&computing->reply, estimate(computing->second.data));
    return ROUTER_COMPUTED_REPLY;
}

const struct router_computation router_pfcount = {
    .plan = plan_reads,
    .takes_collections = true,
    .take = count_take,
    .compute = count_compute,
};

/* ---- PFMERGE ---- */

static bool merge_plan(struct router_planning *planning)
{
    planning->plan->writes_first = true;
    return plan_reads(planning);
}

static enum router_computed merge_compute(struct router_computing *computing)
{
    uint8_t header[VALUE_HLL_HEADER_SIZE];
    if (computing->reply.size > 0 || !computing->any_taken)
        return ROUTER_COMPUTED_REPLY;
    memcpy(header, computing->value.data, sizeof(header));
    computing->value.size = value_hll_write(
        base_bytes_of(header, sizeof(header)), computing->second.data, !computing->any_dense,
        base_builder_resize(&computing->value, VALUE_HLL_DENSE_SIZE));
    if (computing->value.size > computing->value_size_max)
        return ROUTER_COMPUTED_TOO_LARGE;
    router_reply_simple(&computing->reply, "OK");
    return ROUTER_COMPUTED_WRITE;
}

const struct router_computation router_pfmerge = {
    .plan = merge_plan,
    .takes_collections = true,
    .keeps_expiry = true,
    .take = take,
    .compute = merge_compute,
};
