/*
 * router/courier/refusal -- decides what follows when a leader answers a request without a result.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "router/courier/state.h"
#include "router/courier/waits.h"

enum {
    MOVE_PAUSE_US = 1000, /* The first pause while no group owns a vnode. It doubles. */
    CLOCK_JUMP_MS = 1000, /* A group's clock that differs by more from the estimate has jumped. */
};

/* ---- The table ---- */

/* Facts about a refused request, which a row may require. */
enum condition {
    ALWAYS = 0,
    SHARED = 1 << 0,   /* It has several operations that need not take effect together. */
    NO_DOUBT = 1 << 1, /* All its earlier copies were refused. */
    WRITE_IN_DOUBT = 1 << 2,
    /* The group's clock has jumped ahead since the request got its last time, or it may use the time that it has saved. */
    HAS_TIME = 1 << 3,
    JUMPED_BACK = 1 << 4,
    AWAITED = 1 << 5, /* It is a write in doubt, and a leader can tell its outcome later. */
    /* It has saved time to learn its outcome. Another leader may remember what this one has forgotten. */
    SAVED_TIME = 1 << 6,
};

/* Whether a copy of the request may have run, or may still run, after this refusal. */
enum doubt {
    AS_BEFORE, /* This copy has done nothing. The answer says nothing about earlier copies. */
    IN_DOUBT,
    RULED_OUT, /* The group records the refusal, which therefore holds for all copies. */
};

enum step {
    RESEND,     /* The request goes to whichever node leads next. */
    PAUSE_LANE, /* All requests of its lane wait. The pause doubles. */
    AWAIT_DISK, /* The same, until the disk has room. The answer then says whether an earlier copy ran. */
    SLOW_LANE,   /* As PAUSE_LANE, and the window shrinks. */
    AWAIT_KEY,   /* Only this request waits: locked_keys.c. */
    GIVE_BACK,   /* The caller sends the operations in a round. */
    AWAIT_PARTS, /* The request goes again, and then waits in the leader. */
    AWAIT_TIME,  /* Only this request waits, and may then be refused: no_time.c. */
    ASK_AGAIN,   /* Only this request waits, until the leader can tell its outcome. */
    FOLLOW_KEY,  /* The request goes to the key's new owner, once the courier knows one. */
    RENEW,       /* The request gets a new number and last time. */
    SEND_SINGLY, /* Each operation gets its own request, since the leader may allow some of them. */
    SEND_IN_PARTS,
    END_LATE, /* The request ends as it would at its deadline. */
    END_UNKNOWN,
    END_FULL, /* As END_REFUSED. The courier may first ask which disk is full: full_disk.c. */
    END_REFUSED,
    IGNORE,
};

enum { ANY = 0 };

struct refusal {
    unsigned status; /* enum wire_answer_status, or ANY. */
    uint64_t detail; /* Or ANY. */
    unsigned conditions;
    enum step step;
    enum doubt doubt;
    enum wire_cause cause; /* The time until the next copy counts for it (waits.h). */
    const char
        *reason; /* For the error, if the request fails later. NULL: the earlier reason stays. */
};

/* The first row that matches applies. */
/* clang-format off */
static const struct refusal refusals[] = {
    {WIRE_NOT_LEADER, ANY,                 ALWAYS,                  RESEND,        AS_BEFORE, WIRE_CAUSE_NO_LEADER,
     "no leader was found"},
    {WIRE_NO_ANSWER,  ANY,                 ALWAYS,                  RESEND,        IN_DOUBT,  WIRE_CAUSE_NO_LEADER,
     "the leader stepped down and no other one answered"},
    {WIRE_MOVED,      ANY,                 ALWAYS,                  FOLLOW_KEY,    AS_BEFORE, WIRE_CAUSE_MOVE,
     "the key is moving to another group"},

    {WIRE_BUSY,       WIRE_BUSY_KEY,       ALWAYS,                  AWAIT_KEY,     AS_BEFORE, WIRE_CAUSE_LOCK,
     "a key is locked by transactions, or is moving to another group"},
    {WIRE_BUSY,       WIRE_BUSY_STUCK,     ALWAYS,                  AWAIT_KEY,     AS_BEFORE, WIRE_CAUSE_LOCK,
     "a transaction keeps a key locked"},
    {WIRE_BUSY,       WIRE_BUSY_PART,      NO_DOUBT,                GIVE_BACK,     AS_BEFORE, WIRE_CAUSE_LOCK, NULL},
    {WIRE_BUSY,       WIRE_BUSY_PART,      ALWAYS,                  AWAIT_PARTS,   AS_BEFORE, WIRE_CAUSE_LOCK, NULL},
    {WIRE_BUSY,       WIRE_BUSY_PACED,     ALWAYS,                  SLOW_LANE,     AS_BEFORE, WIRE_CAUSE_PACED,
     router_overload_reasons[ROUTER_OVERLOAD_PACED]},
    {WIRE_BUSY,       ANY,                 ALWAYS,                  PAUSE_LANE,    AS_BEFORE, WIRE_CAUSE_RETRIES,
     router_overload_reasons[ROUTER_OVERLOAD_BUSY]},

    {WIRE_TOO_EARLY,  WIRE_NO_TIME,        NO_DOUBT | SHARED,       SEND_SINGLY,   AS_BEFORE, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_TOO_EARLY,  WIRE_NO_TIME,        ALWAYS,                  AWAIT_TIME,    AS_BEFORE, WIRE_CAUSE_RETRIES,
     "a node does not know the time, and sets no expiry"},
    {WIRE_TOO_EARLY,  ANY,                 NO_DOUBT | JUMPED_BACK,  RENEW,         AS_BEFORE, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_TOO_EARLY,  ANY,                 ALWAYS,                  PAUSE_LANE,    AS_BEFORE, WIRE_CAUSE_RETRIES,
     "the leader's clock did not catch up"},
    {WIRE_TOO_LATE,   ANY,                 NO_DOUBT | HAS_TIME,     RENEW,         AS_BEFORE, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_TOO_LATE,   WIRE_LATE_NEVER_RAN, HAS_TIME,                RENEW,         RULED_OUT, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_TOO_LATE,   WIRE_LATE_NEVER_RAN, ALWAYS,                  END_LATE,      RULED_OUT, WIRE_CAUSE_RETRIES,
     "the request arrived too late"},
    {WIRE_TOO_LATE,   WIRE_LATE_FORGOTTEN, AWAITED | SAVED_TIME,    ASK_AGAIN,     AS_BEFORE, WIRE_CAUSE_RETRIES,
     "the request arrived too late"},
    {WIRE_TOO_LATE,   WIRE_LATE_FORGOTTEN, ALWAYS,                  END_LATE,      AS_BEFORE, WIRE_CAUSE_RETRIES,
     "the request arrived too late"},
    {WIRE_TOO_LATE,   ANY,                 AWAITED,                 ASK_AGAIN,     AS_BEFORE, WIRE_CAUSE_RETRIES,
     "the request arrived too late"},
    {WIRE_TOO_LATE,   ANY,                 ALWAYS,                  END_LATE,      AS_BEFORE, WIRE_CAUSE_RETRIES,
     "the request arrived too late"},

    {WIRE_REFUSED,    WIRE_REFUSED_COSTLY, SHARED,                  SEND_IN_PARTS, RULED_OUT, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_REFUSED,    WIRE_REFUSED_COSTLY, ALWAYS,                  END_REFUSED,   RULED_OUT, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_REFUSED,    TORC_FULL,           WRITE_IN_DOUBT,          AWAIT_DISK,    AS_BEFORE, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_REFUSED,    TORC_FULL,           SHARED,                  SEND_SINGLY,   AS_BEFORE, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_REFUSED,    TORC_FULL,           ALWAYS,                  END_FULL,      AS_BEFORE, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_REFUSED,    ANY,                 WRITE_IN_DOUBT,          END_UNKNOWN,   AS_BEFORE, WIRE_CAUSE_RETRIES, NULL},
    {WIRE_REFUSED,    ANY,                 ALWAYS,                  END_REFUSED,   AS_BEFORE, WIRE_CAUSE_RETRIES, NULL},

    /* The answer makes no sense for this request, as the failure of a check that it does not have. */
    {ANY,             ANY,                 ALWAYS,                  IGNORE,        AS_BEFORE, WIRE_CAUSE_RETRIES, NULL},
};
/* clang-format on */

/* Under overload a write goes only in the first half of its time. The time without a leader does not count. */
static bool may_use_saved_time(const struct router_courier *courier,
                               const struct router_request *request)
{
    uint64_t since_us = base_max(router_request_began_us(request), request->group->led_us);
    return request->saves_time && (!router_request_is_held_back(request) ||
                                   2 * courier->now_us < since_us + request->deadline_us);
}

static unsigned conditions_of(const struct router_courier *courier,
                              const struct router_request *request)
{
    unsigned conditions = ALWAYS;
    int64_t jump_ms = router_group_clock_lead_ms(courier, request->group) - request->clock_lead_ms;
    if (!request->whole && request->recipient_count > 1)
        conditions |= SHARED;
    if (!request->in_doubt)
        conditions |= NO_DOUBT;
    else if (request->writes)
        conditions |=
            WRITE_IN_DOUBT | (router_request_may_ask_outcome(courier, request) ? AWAITED : 0);
    if (request->stale) /* A stale read has no last time. */
        return conditions;
    if ((jump_ms > CLOCK_JUMP_MS && request->extension_count == 0) ||
        may_use_saved_time(courier, request))
        conditions |= HAS_TIME;
    if (request->saves_time && request->extension_count == 0)
        conditions |= SAVED_TIME;
    if (jump_ms < -CLOCK_JUMP_MS)
        conditions |= JUMPED_BACK;
    return conditions;
}

static bool matches(const struct refusal *row, const struct wire_answer *answer,
                    unsigned conditions)
{
    return (row->status == ANY || row->status == answer->status) &&
           (row->detail == ANY || row->detail == answer->detail) &&
           (row->conditions & ~conditions) == 0;
}

/* ---- Steps ---- */

/* How long to wait before the owner of a vnode is asked again. While a vnode moves, no group owns
 * it for some milliseconds. */
static uint64_t move_pause_us(const struct router_courier *courier, struct router_request *request)
{
    uint64_t most_us = (uint64_t)courier->config.probe_ms * 1000;
    uint64_t pause_us = (uint64_t)MOVE_PAUSE_US << request->pauses;
    if (pause_us >= most_us)
        return most_us;
    request->pauses++;
    return pause_us;
}

static void follow_key(struct router_courier *courier, struct router_request *request)
{
    courier->counters.moved++;
    if (router_request_owner(courier, request) != request->group) {
        router_request_route(courier, request);
        return;
    }
    courier->map_ask_node = request->sent_node;
    router_request_postpone(courier, request, courier->now_us + move_pause_us(courier, request));
}

static void ask_again(struct router_courier *courier, struct router_request *request)
{
    router_request_postpone(courier, request,
                            courier->now_us + (uint64_t)courier->config.probe_ms * 1000);
}

/* A lane's pause may outlast the time that a write has left to learn its outcome. */
static void pause_lane(struct router_courier *courier, struct router_request *request)
{
    courier->counters.busy++;
    router_lane_pause(courier, request);
    if (router_request_seeks_outcome(request))
        ask_again(courier, request);
}

/* Only the shard knows the sizes of elements. Each refusal costs it the limit of work, so the commands
 * of a pipeline go into many parts at once. */
static void send_in_parts(struct router_courier *courier, struct router_request *request)
{
    enum { PARTS = 16 };
    router_request_split(courier, request, (request->recipient_count + PARTS - 1) / PARTS);
}

static void end_refused(struct router_courier *courier, struct router_request *request,
                        enum torc_status status, const char *reason)
{
    const struct router_outcome outcome = {
        .type = ROUTER_REFUSED, .status = status, .reason = reason, .group = request->group->id};
    courier->counters.refused++;
    router_request_finish(courier, request, &outcome, NULL);
}

const char router_keys_are_in_rounds[] = "the pipelines of other clients kept its keys locked";

static void give_back(struct router_courier *courier, struct router_request *request)
{
    const struct router_outcome outcome = {.type = ROUTER_NOTHING_DONE,
                                           .reason = router_keys_are_in_rounds,
                                           .group = request->group->id};
    router_request_finish(courier, request, &outcome, NULL);
}

static void step_take(struct router_courier *courier, struct router_request *request,
                      enum step step, uint64_t detail)
{
    switch (step) {
    case GIVE_BACK:
        give_back(courier, request);
        break;
    case AWAIT_PARTS:
        request->bytes.data[1] &= (uint8_t)~WIRE_REQUEST_AVOIDS_PARTS;
        router_request_locked(courier, request, WIRE_BUSY_KEY);
        break;
    case RESEND:
        router_request_enter(courier, request, ROUTER_REQUEST_WAITING, request->group);
        break;
    case SLOW_LANE:
        router_window_shrink(&request->lane->window, request->work);
        request->lane->window.late_us = courier->now_us;
        pause_lane(courier, request);
        break;
    case PAUSE_LANE:
        pause_lane(courier, request);
        break;
    case AWAIT_DISK:
        request->reason = router_request_shortage(courier, request);
        pause_lane(courier, request);
        break;
    case AWAIT_KEY:
        router_request_locked(courier, request, (enum wire_busy_detail)detail);
        break;
    case AWAIT_TIME:
        router_request_lacks_time(courier, request);
        break;
    case ASK_AGAIN:
        ask_again(courier, request);
        break;
    case FOLLOW_KEY:
        follow_key(courier, request);
        break;
    case RENEW:
        router_request_renew(courier, request);
        break;
    case SEND_SINGLY:
        router_request_split(courier, request, 1 /* operation */);
        break;
    case SEND_IN_PARTS:
        send_in_parts(courier, request);
        break;
    case END_LATE:
        /* A write that failed in the state SENT would count as unknown. */
        router_request_enter(courier, request, ROUTER_REQUEST_WAITING, request->group);
        router_request_fail(courier, request);
        break;
    case END_UNKNOWN:
        router_request_fail(courier, request);
        break;
    case END_FULL:
        if (!router_request_ask_disks(courier, request))
            end_refused(courier, request, TORC_FULL, router_request_shortage(courier, request));
        break;
    case END_REFUSED:
        end_refused(courier, request, (enum torc_status)detail, NULL);
        break;
    case IGNORE:
        courier->counters.messages_rejected++;
        break;
    }
}

void router_refusal_take(struct router_courier *courier, struct router_request *request,
                         const struct wire_answer *answer)
{
    TORC_ASSERT(request->state == ROUTER_REQUEST_SENT);
    unsigned conditions = conditions_of(courier, request);
    const struct refusal *row = refusals;
    while (!matches(row, answer, conditions)) /* The last row matches every answer. */
        row++;
    router_trace_failure(courier, request, row->cause);
    courier->counters.not_leader += answer->status == WIRE_NOT_LEADER;
    if (row->doubt != AS_BEFORE)
        request->in_doubt = row->doubt == IN_DOUBT;
    /* Such a request has only waited for its outcome. Why its time has run out is known already. */
    bool has_expired = request->extension_count > 0;
    if (row->reason != NULL && !(has_expired && answer->status == WIRE_TOO_LATE))
        request->reason = row->reason;
    bool ends = has_expired && answer->status == WIRE_BUSY && !request->in_doubt;
    step_take(courier, request, ends ? END_LATE : row->step, answer->detail);
}
