#include "shard/leader/throttle.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum {
    BURST_MS = 100, /* The bucket holds the tokens of this time. */
    /* A deeper debt does not grow. Otherwise a mass deletion would slow writers long after its end. */
    DEBT_MS = 2000,
    PART_DEBT_MS = 500,
    OWN_SHARE = 8,       /* Each kind keeps this fraction of the rate, */
    OWN_SIZE = 16 << 10, /* and so many bytes of a round. */
    SAVED_SHARE = 16,
    RECENT_SIZE = 4 << 20,
    COST_FACTOR_MAX = 1 << 16,

    /* Routers aim at a shorter delay. So the window holds only if they are many, or old. */
    TARGET_MS = 200,
    /* A disk whose every sync is slow would shrink the window to nothing. So the windows of a node's shards
     * may take longer, while together they hold no more than one full entry. */
    SMALL_WINDOW_SIZE = 256 << 10,
    SMALL_WINDOW_MS = 1000,
    /* A disk with a cache or a burst allowance takes a few bytes much faster than many. So a shorter round counts as
     * this long, and earns a window of about eight times its bytes. */
    ROUND_MS_MIN = 25,
    DRAIN_MS_MAX = 1000,
    TURN_MS_MAX = 2000, /* A shard that has lost its majority must not keep the turn. */
    FULL_ROUNDS_MAX = 2,
    BEGUN_MS = 100,
    HELD_STEP_MS_MAX = 25, /* A write that waits asks again within this time. */
};

void shard_throttle_begin(struct shard_throttle *throttle, const struct shard_waiting *waiting,
                          uint64_t now_ms)
{
    *throttle = (struct shard_throttle){.waiting = waiting,
                                        .now_ms = now_ms,
                                        .pacing = throttle->pacing,
                                        .log = throttle->log,
                                        .window_size = SMALL_WINDOW_SIZE,
                                        .quickest_round_ms = SMALL_WINDOW_MS};
}

static uint64_t waiting_size(const struct shard_throttle *throttle)
{
    return throttle->waiting->end - throttle->waiting->first;
}

static uint64_t size_under_way(const struct shard_throttle *throttle)
{
    return waiting_size(throttle) + throttle->proposed_size + throttle->begun_size;
}

/* ---- Writes that exceed the window ---- */

static bool exceeds_window(const struct shard_throttle *throttle, uint64_t size)
{
    return size > SHARD_WRITE_LARGE_SIZE && size > throttle->window_size;
}

/* The waiting shard whose last turn is the oldest goes next. A shard that stops asking loses its place. */
static bool take_turn(struct shard_throttle *throttle)
{
    struct shard_shared_log *log = throttle->log;
    if (log == NULL)
        return true;
    if (log->next != throttle && throttle->now_ms < log->next_until_ms &&
        log->next_served_ms <= throttle->served_ms)
        return false;
    if (throttle->now_ms < log->holder_until_ms ||
        (log->has_slow_transaction && throttle->now_ms < log->yields_until_ms)) {
        log->next = throttle;
        log->next_served_ms = throttle->served_ms;
        log->next_until_ms = throttle->now_ms + HELD_STEP_MS_MAX;
        return false;
    }
    log->holder = throttle;
    log->holder_until_ms = throttle->now_ms + TURN_MS_MAX;
    log->yields_until_ms = log->holder_until_ms + TURN_MS_MAX;
    log->next_until_ms = 0;
    throttle->served_ms = throttle->now_ms;
    return true;
}

static void end_turn_if_done(const struct shard_throttle *throttle)
{
    struct shard_shared_log *log = throttle->log;
    if (log != NULL && log->holder == throttle &&
        !exceeds_window(throttle, size_under_way(throttle))) {
        log->holder = NULL;
        log->holder_until_ms = 0;
        /* The log may still hold the huge writes of two other leaders. */
        log->yields_until_ms =
            throttle->now_ms + base_min(2 * (throttle->now_ms - throttle->served_ms), TURN_MS_MAX);
    }
}

/* Deletes may keep the window full for ever, so the write waits only for a few rounds. */
static bool take_huge(struct shard_throttle *throttle, size_t size)
{
    if ((exceeds_window(throttle, size_under_way(throttle)) &&
         throttle->full_rounds < FULL_ROUNDS_MAX) ||
        (exceeds_window(throttle, size) && !take_turn(throttle)))
        return false;
    throttle->full_rounds = 0;
    return true;
}

/* ---- The rate ---- */

static bool has_rate(const struct shard_throttle *throttle)
{
    return throttle->limit.cause != SHARD_LIMIT_NONE;
}

static int64_t tokens_of(const struct shard_throttle *throttle, uint64_t ms)
{
    return (int64_t)(throttle->limit.bytes_per_second * ms / 1000);
}

uint64_t shard_throttle_cost(const struct shard_throttle *throttle, uint64_t size)
{
    enum { ONE = 64 };
    TORC_ASSERT(size <= SHARD_LIMIT_RATE_MAX);
    uint64_t factor = ONE * throttle->recent.stored_size / (throttle->recent.logged_size + 1);
    return size * base_min(base_max(factor, ONE), (uint64_t)ONE * COST_FACTOR_MAX) / ONE;
}

static int64_t reserved_tokens(const struct shard_throttle *throttle)
{
    return (int64_t)shard_throttle_cost(throttle, size_under_way(throttle));
}

void shard_throttle_limit(struct shard_throttle *throttle, struct shard_limit limit)
{
    TORC_ASSERT((limit.cause == SHARD_LIMIT_NONE) == (limit.bytes_per_second == 0));
    TORC_ASSERT(limit.bytes_per_second <= SHARD_LIMIT_RATE_MAX);
    bool had_rate = has_rate(throttle);
    throttle->limit = limit;
    if (had_rate || !has_rate(throttle))
        return;
    throttle->tokens = reserved_tokens(throttle) + tokens_of(throttle, BURST_MS);
    for (size_t kind = 0; kind < SHARD_WRITE_KIND_COUNT; kind++)
        throttle->own_tokens[kind] = 0;
}

static void refill(int64_t *tokens, int64_t added, int64_t most)
{
    *tokens = *tokens + added < most ? *tokens + added : most;
}

void shard_throttle_advance(struct shard_throttle *throttle, uint64_t now_ms)
{
    enum { PASSED_MS_MAX = 3600 * 1000 }; /* Keeps the products within 63 bits. */
    if (now_ms <= throttle->now_ms)
        return;
    uint64_t ms = base_min(now_ms - throttle->now_ms, PASSED_MS_MAX);
    throttle->now_ms = now_ms;
    throttle->begun_size = throttle->begun_size * (BEGUN_MS - base_min(ms, BEGUN_MS)) / BEGUN_MS;
    end_turn_if_done(throttle);
    if (!has_rate(throttle))
        return;
    int64_t added = tokens_of(throttle, ms), burst = tokens_of(throttle, BURST_MS);
    refill(&throttle->tokens, added, reserved_tokens(throttle) + burst);
    for (size_t kind = 0; kind < SHARD_WRITE_KIND_COUNT; kind++)
        refill(&throttle->own_tokens[kind], added / OWN_SHARE + 1, burst / OWN_SHARE + 1);
}

static bool rate_allows(const struct shard_throttle *throttle, enum shard_write_kind kind)
{
    int64_t slack = kind == SHARD_WRITE_PART ? tokens_of(throttle, PART_DEBT_MS) : 0;
    return !has_rate(throttle) || throttle->tokens + slack >= reserved_tokens(throttle);
}

bool shard_throttle_is_in_debt(const struct shard_throttle *throttle)
{
    return has_rate(throttle) && throttle->tokens < 0;
}

/* ---- The window ---- */

/* A write waits for the entry before its own, so far replicas cost it two round trips without any overload. */
static uint64_t target_ms(const struct shard_throttle *throttle)
{
    return base_min(TARGET_MS + 2 * throttle->quickest_round_ms, SMALL_WINDOW_MS);
}

static void round_begin(struct shard_throttle *throttle)
{
    uint64_t size = waiting_size(throttle) + throttle->proposed_size;
    throttle->round =
        (struct shard_round){.from_ms = throttle->now_ms, .size = size, .left_size = size};
}

/* A round that was in time may have had few bytes only because clients sent few, so it never shrinks the window. The
 * bytes of a round that follows another were under way before it began, so it may end at once with the next sync.
 * Such a round earns no more than both rounds together. */
static void round_end(struct shard_throttle *throttle)
{
    uint64_t ms = base_max(throttle->now_ms - throttle->round.from_ms, 1),
             size = throttle->round.size, earning_ms = ms;
    if (throttle->round.follows && ms <= target_ms(throttle))
        earning_ms = base_max(ms, (ms + throttle->last_round_ms) * size /
                                      (size + throttle->last_round_size + 1));
    throttle->last_round_ms = ms;
    throttle->last_round_size = size;
    throttle->quickest_round_ms = base_min(throttle->quickest_round_ms, ms);
    uint64_t shard_count = throttle->log != NULL ? base_max(throttle->log->busy_count, 1) : 1;
    uint64_t fitting_size =
        base_max(size * target_ms(throttle) / base_max(earning_ms, ROUND_MS_MIN),
                 base_min(size * SMALL_WINDOW_MS / ms, SMALL_WINDOW_SIZE / shard_count));
    if (ms > target_ms(throttle) || fitting_size > throttle->window_size)
        throttle->window_size = fitting_size;
    bool is_full = exceeds_window(throttle, size_under_way(throttle));
    throttle->full_rounds = is_full ? throttle->full_rounds + 1 : 0;
}

bool shard_throttle_is_queued(const struct shard_throttle *throttle)
{
    return throttle->proposed_size > OWN_SIZE &&
           throttle->now_ms - throttle->proposed_at_ms >= TARGET_MS;
}

uint64_t shard_throttle_delay_ms(const struct shard_throttle *throttle)
{
    uint64_t size = size_under_way(throttle), last_size = throttle->last_round_size;
    bool is_holding = throttle->now_ms - throttle->held_at_ms <= HELD_STEP_MS_MAX;
    if (size <= OWN_SIZE)
        return is_holding ? base_min(throttle->last_round_ms, TARGET_MS) : 0;
    uint64_t running_ms =
        throttle->proposed_size > 0 ? throttle->now_ms - throttle->round.from_ms : 0;
    return base_max(running_ms,
                    throttle->last_round_ms * base_min(size, last_size) / (last_size + 1));
}

static bool window_allows(const struct shard_throttle *throttle, enum shard_write_kind kind)
{
    return size_under_way(throttle) <= throttle->window_size ||
           (kind == SHARD_WRITE_PART &&
            shard_throttle_delay_ms(throttle) <= 2 * target_ms(throttle));
}

bool shard_throttle_lets_wait(const struct shard_throttle *throttle, size_t size)
{
    return size <= throttle->window_size;
}

/* An eighth of the queue stays free for the writes that always pass. */
static bool queue_allows(const struct shard_throttle *throttle, size_t size)
{
    return waiting_size(throttle) == 0 ||
           waiting_size(throttle) + size <= throttle->waiting->size_max / 8 * 7;
}

/* ---- Draining ---- */

void shard_throttle_drain(struct shard_throttle *throttle)
{
    if (!shard_throttle_drains(throttle) &&
        base_max(throttle->last_round_ms, shard_throttle_delay_ms(throttle)) >
            2 * throttle->quickest_round_ms + ROUND_MS_MIN)
        throttle->drains_until_ms = throttle->now_ms + DRAIN_MS_MAX;
}

void shard_throttle_end_drain_if_done(struct shard_throttle *throttle, bool is_locked)
{
    if (throttle->now_ms >= throttle->drains_until_ms ||
        (!is_locked && waiting_size(throttle) + throttle->proposed_size == 0))
        throttle->drains_until_ms = 0;
}

/* ---- Writes ---- */

bool shard_throttle_is_open(const struct shard_throttle *throttle, size_t size)
{
    return !has_rate(throttle) && !shard_throttle_drains(throttle) &&
           size_under_way(throttle) <= throttle->window_size && !exceeds_window(throttle, size) &&
           queue_allows(throttle, size);
}

static void note_held(struct shard_throttle *throttle, struct shard_limit limit)
{
    throttle->pacing.held_ms += base_min(throttle->now_ms - throttle->held_at_ms, HELD_STEP_MS_MAX);
    throttle->pacing.limit = limit;
    throttle->held_at_ms = throttle->now_ms;
}

bool shard_throttle_take(struct shard_throttle *throttle, enum shard_write_kind kind, size_t size)
{
    TORC_ASSERT(kind < SHARD_WRITE_KIND_COUNT);
    bool is_in_rate = rate_allows(throttle, kind), is_in_window = window_allows(throttle, kind);
    if (!is_in_rate && throttle->own_tokens[kind] <= 0) {
        note_held(throttle, throttle->limit);
        return false;
    }
    /* A part that finds the queue full waits with its transaction. */
    bool has_room =
        !shard_throttle_drains(throttle) &&
        (kind == SHARD_WRITE_PART || queue_allows(throttle, size)) &&
        (kind == SHARD_WRITE_HUGE ? take_huge(throttle, size)
                                  : is_in_window || throttle->round.extra_sizes[kind] < OWN_SIZE);
    if (!has_room) {
        uint64_t rate = throttle->last_round_size * 1000 / base_max(throttle->last_round_ms, 1);
        note_held(throttle,
                  (struct shard_limit){.cause = SHARD_LIMIT_LOG, .bytes_per_second = rate});
        return false;
    }
    if (!is_in_rate)
        throttle->own_tokens[kind] -= (int64_t)shard_throttle_cost(throttle, size);
    if (!is_in_window)
        throttle->round.extra_sizes[kind] += size;
    return true;
}

bool shard_throttle_take_overdue(struct shard_throttle *throttle, size_t size)
{
    uint64_t cost = shard_throttle_cost(throttle, size);
    if (shard_throttle_drains(throttle) || cost > throttle->saved_tokens ||
        size_under_way(throttle) > throttle->window_size || exceeds_window(throttle, size) ||
        !queue_allows(throttle, size))
        return false;
    throttle->saved_tokens -= cost;
    throttle->tokens += (int64_t)cost;
    return true;
}

void shard_throttle_begun(struct shard_throttle *throttle, size_t size)
{
    if (has_rate(throttle) || throttle->last_round_ms > target_ms(throttle) / 2)
        throttle->begun_size += size;
}

void shard_throttle_proposed(struct shard_throttle *throttle, size_t size)
{
    bool was_quiet = throttle->proposed_size == 0;
    throttle->proposed_size += size;
    throttle->proposed_at_ms = throttle->now_ms;
    if (was_quiet)
        round_begin(throttle);
}

void shard_throttle_applied(struct shard_throttle *throttle, struct shard_applied sizes)
{
    struct shard_applied *recent = &throttle->recent;
    if (recent->stored_size > RECENT_SIZE)
        *recent = (struct shard_applied){recent->logged_size / 2, recent->stored_size / 2};
    recent->logged_size += sizes.logged_size;
    recent->stored_size += sizes.stored_size;
    throttle->saved_tokens = base_min(throttle->saved_tokens + sizes.stored_size / SAVED_SHARE,
                                      throttle->waiting->size_max);
    if (has_rate(throttle) && throttle->tokens > -tokens_of(throttle, DEBT_MS))
        throttle->tokens -= (int64_t)sizes.stored_size;
    if (throttle->proposed_size == 0)
        return; /* These were entries of another leader. */
    throttle->proposed_size -= base_min(sizes.logged_size, throttle->proposed_size);
    throttle->round.left_size -= base_min(sizes.logged_size, throttle->round.left_size);
    if (throttle->round.left_size > 0 && throttle->proposed_size > 0)
        return;
    throttle->round.size -= throttle->round.left_size;
    round_end(throttle);
    round_begin(throttle);
    throttle->round.follows = throttle->proposed_size > 0;
}
