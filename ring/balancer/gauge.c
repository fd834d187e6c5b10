#include "ring/balancer/gauge.h"

#include "ring/plan/nodes/shares.h"

/* A plan must gain a quarter of the tolerance, and more than the noise in a mean. */
enum { GAIN_OF_TOLERANCE = 4, GAIN_PER_MILLE_MIN = 20, GAIN_PER_MILLE_MAX = 100 };
/* A holder that a plan makes heavy counts as getting half as much again. Among equally hot vnodes, noise
 * now and then lets one look smaller than another, and a plan is tried every few minutes. */
enum { DOUBT_OF_TAKEN = 2 };

uint32_t balancer_per_mille(uint64_t amount, uint64_t share)
{
    for (; amount > UINT64_MAX / 1000; amount >>= 1)
        share >>= 1;
    uint64_t per_mille = amount * 1000 / (share == 0 ? 1 : share);
    return per_mille < UINT32_MAX ? (uint32_t)per_mille : UINT32_MAX - 1;
}

void balancer_gauge_resize(struct balancer_gauge *gauge, const struct base_allocator *allocator,
                           uint32_t count)
{
    if (count == gauge->count)
        return;
    base_free(allocator, gauge->holders, gauge->count * sizeof(*gauge->holders));
    gauge->holders =
        count == 0 ? NULL : base_alloc_zero(allocator, count * sizeof(*gauge->holders));
    gauge->count = count;
}

void balancer_gauge_restart(struct balancer_gauge *gauge)
{
    for (uint32_t i = 0; i < gauge->count; i++)
        gauge->holders[i].lasted_ms = 0;
}

/* ---- Looking ---- */

struct scale { /* For the means, or for the present amounts. */
    bool is_present;
    uint64_t total, capacity;
    uint32_t usual_per_mille; /* The mean of the holders that are not heavy. */
};

static uint64_t amount_of(const struct scale *scale, const struct balancer_holder *holder)
{
    return scale->is_present ? holder->present : holder->mean;
}

static uint64_t share_of(const struct scale *scale, const struct balancer_holder *holder)
{
    return cluster_portion(scale->total, holder->capacity, scale->capacity);
}

static enum balancer_lean lean_of(const struct balancer_limits *limits, const struct scale *scale,
                                  const struct balancer_holder *holder)
{
    uint64_t amount = amount_of(scale, holder), share = share_of(scale, holder);
    uint32_t per_mille = balancer_per_mille(amount, share);
    if (amount > share + limits->floor && per_mille > 1000 + limits->tolerance_per_mille)
        return BALANCER_HEAVY;
    if (amount + limits->floor < share && per_mille < scale->usual_per_mille / 2 &&
        per_mille + limits->tolerance_per_mille < 1000)
        return BALANCER_STARVED;
    return BALANCER_EVEN;
}

static struct scale scale_of(const struct balancer_gauge *gauge, bool is_present)
{
    const struct balancer_holder *end = gauge->holders + gauge->count;
    struct scale scale = {.is_present = is_present};
    uint64_t usual = 0, usual_share = 0;
    for (const struct balancer_holder *holder = gauge->holders; holder < end; holder++) {
        scale.total += holder->capacity == 0 ? 0 : amount_of(&scale, holder);
        scale.capacity += holder->capacity;
    }
    for (const struct balancer_holder *holder = gauge->holders; holder < end; holder++) {
        if (holder->capacity == 0 || lean_of(&gauge->limits, &scale, holder) == BALANCER_HEAVY)
            continue;
        usual += amount_of(&scale, holder);
        usual_share += share_of(&scale, holder);
    }
    scale.usual_per_mille = balancer_per_mille(usual, usual_share);
    return scale;
}

static bool is_more_urgent(const struct balancer_reading *one, const struct balancer_reading *other)
{
    if (one->is_uneven != other->is_uneven)
        return one->is_uneven;
    return one->lasted_ms != other->lasted_ms ? one->lasted_ms > other->lasted_ms
                                              : one->per_mille > other->per_mille;
}

struct balancer_reading balancer_gauge_look(struct balancer_gauge *gauge,
                                            const struct balancer_limits *limits,
                                            uint64_t passed_ms)
{
    gauge->limits = *limits;
    const struct scale means = scale_of(gauge, false), present = scale_of(gauge, true);
    struct balancer_reading worst = {.subject = 0};
    for (struct balancer_holder *holder = gauge->holders; holder < gauge->holders + gauge->count;
         holder++) {
        if (holder->capacity == 0) {
            *holder = (struct balancer_holder){.id = holder->id};
            continue;
        }
        enum balancer_lean lean = lean_of(limits, &means, holder);
        if (lean != holder->lean)
            holder->lasted_ms = 0;
        else if (lean != BALANCER_EVEN && lean == lean_of(limits, &present, holder))
            holder->lasted_ms += passed_ms;
        holder->lean = lean;
        holder->share = share_of(&means, holder);
        const struct balancer_reading reading = {
            .subject = holder->id,
            .per_mille = balancer_per_mille(holder->mean, holder->share),
            .is_uneven = lean != BALANCER_EVEN,
            .lasted_ms = holder->lasted_ms};
        if (worst.subject == 0 || is_more_urgent(&reading, &worst))
            worst = reading;
    }
    /* Only the floor keeps such a holder from being heavy, and its ratio would look like a fault. */
    if (!worst.is_uneven &&
        (means.total == 0 || worst.per_mille > 1000 + limits->tolerance_per_mille))
        return (struct balancer_reading){.subject = 0};
    return worst;
}

/* ---- Plans ---- */

/* Noise grows with the amount, so the gain does too. */
static uint64_t gain_at(const struct balancer_gauge *gauge, uint32_t per_mille)
{
    uint64_t gain = gauge->limits.tolerance_per_mille / GAIN_OF_TOLERANCE;
    gain = gain < GAIN_PER_MILLE_MIN   ? GAIN_PER_MILLE_MIN
           : gain > GAIN_PER_MILLE_MAX ? GAIN_PER_MILLE_MAX
                                       : gain;
    return per_mille <= 1000 ? gain : gain * per_mille / 1000;
}

static uint64_t with_doubt(const struct balancer_gauge *gauge, uint32_t before, uint64_t after)
{
    bool is_made_heavy = after > before && after > 1000 + gauge->limits.tolerance_per_mille;
    return after + (is_made_heavy ? (after - before) / DOUBT_OF_TAKEN : 0);
}

bool balancer_gauge_may_raise(const struct balancer_gauge *gauge, uint32_t giver, uint32_t before,
                              uint32_t after)
{
    return with_doubt(gauge, before, after) + gain_at(gauge, giver) <= giver;
}

bool balancer_gauge_approves(const struct balancer_gauge *gauge,
                             const struct cluster_node_figures *figures)
{
    uint64_t fullest_taker = 0, emptiest_giver = UINT32_MAX;
    for (uint32_t i = 0; i < gauge->count; i++) {
        uint32_t before = balancer_per_mille(figures[i].before, figures[i].share);
        uint64_t after =
            with_doubt(gauge, before, balancer_per_mille(figures[i].after, figures[i].share));
        if (figures[i].after > figures[i].before && after > fullest_taker)
            fullest_taker = after;
        if (figures[i].after < figures[i].before && after < emptiest_giver)
            emptiest_giver = after;
    }
    for (uint32_t i = 0; i < gauge->count; i++) {
        const struct balancer_holder *holder = &gauge->holders[i];
        if (holder->lean == BALANCER_EVEN || holder->lasted_ms < gauge->limits.after_ms)
            continue;
        uint32_t before = balancer_per_mille(figures[i].before, figures[i].share);
        uint32_t after = balancer_per_mille(figures[i].after, figures[i].share);
        uint64_t gain = gain_at(gauge, before);
        if (holder->lean == BALANCER_HEAVY
                ? after + gain <= before && fullest_taker + gain <= before
                : after >= before + gain && emptiest_giver >= before + gain)
            return true;
    }
    return false;
}
