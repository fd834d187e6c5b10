/*
 * router/courier/window -- computes how much work may be under way to a leader, from the latency of its answers.
 *
 * The limit grows with each answer that comes before the *target*, and shrinks with each later one. So it
 * settles at the work that the leader does within the target. The target is a few times the *base*, which is
 * the latency without a queue, plus a short time for queueing. Distance therefore does not lower the limit.
 *
 * A lasting queue hides the base. So an overloaded window *drains* every few seconds: it allows almost nothing
 * for two round trips. The shard's clock sets that moment, so that all routers drain together. Otherwise
 * each router would take the queue of the others for distance, and lengthen its own.
 */
#ifndef TORC_ROUTER_COURIER_WINDOW_H
#define TORC_ROUTER_COURIER_WINDOW_H

#include <stddef.h>
#include <stdint.h>

/* Work is counted in bytes of requests. */
enum {
    ROUTER_WORK_OF_OP = 256,         /* A smaller operation counts so much, for its CPU time. */
    ROUTER_WORK_OF_PIECE = 64 << 10, /* Shards store large values in pieces of this size. */
    ROUTER_WINDOW_MIN = 8 << 10,
    ROUTER_WINDOW_FIRST = 128 << 10,
    ROUTER_WINDOW_MAX = 4 << 20, /* A leader queues no more, and answers BUSY to the rest. */
};

/* Two requests of any size fit into the largest window, since a leader queues one while it decides another. */
static inline uint32_t router_work_of(size_t op_count, size_t size)
{
    size_t work = op_count * ROUTER_WORK_OF_OP > size ? op_count * ROUTER_WORK_OF_OP : size;
    return work < ROUTER_WINDOW_MAX / 2 ? (uint32_t)work : ROUTER_WINDOW_MAX / 2;
}

/* Open, so that it can be embedded. */
struct router_window {
    size_t limit;
    size_t allowed;        /* The limit, or the minimum while the window drains. */
    uint64_t queue_us;     /* The target's time for queueing, if the limit is large. */
    uint64_t urgency_us;   /* The owner adds so much to the target. */
    uint64_t swing_us;     /* The mean deviation of the latency, over about eight round trips. */
    uint64_t swing_us_max; /* The most that the target allows for it. The owner sets this. */
    uint64_t late_sum, late_work; /* This round trip's sums: work times lateness, and work. */
    /* The shortest latency since the last drain began, and in the period before. BASE_NEVER: none. */
    uint64_t least_us, earlier_us;
    uint64_t full_us; /* When the limit last held work back. The owner sets it. */
    uint64_t
        used_us; /* When half of the limit was last in use, or full_us. The owner sets it too. */
    bool has_met_limit; /* An answer has been late. */
    uint64_t late_us;   /* When an answer last took more than twice the target. */
    uint64_t
        drain_at_us; /* When the next drain begins, or the present round trip began. 0: none. */
    uint32_t drain_trips; /* Round trips until the drain ends. */
};

struct router_window_answer {
    size_t work;
    uint64_t sent_us, now_us;
    uint64_t clock_us;   /* The shard's clock now. */
    uint64_t timeout_us; /* The target stays well below the requests' timeout. */
};

struct router_window router_window_new(uint64_t queue_us);
uint64_t router_window_target_us(const struct router_window *window, uint64_t timeout_us);
void router_window_answer(struct router_window *window, const struct router_window_answer *answer);
/* Lowers the limit by so much, down to the minimum. */
void router_window_shrink(struct router_window *window, size_t work);
/* Forgets the base, since a new leader has another distance. The limit stays. */
void router_window_forget_base(struct router_window *window);

/* Whether router_window_answer would change nothing. That holds for nearly all answers without overload. */
static inline bool router_window_ignores(const struct router_window *window, uint64_t sent_us,
                                         uint64_t now_us)
{
    return now_us - sent_us >= window->least_us && now_us - sent_us <= window->queue_us &&
           sent_us > window->used_us && window->allowed >= ROUTER_WINDOW_FIRST;
}

#endif /* TORC_ROUTER_COURIER_WINDOW_H */
