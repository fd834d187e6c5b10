#include "router/courier/lane.h"

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "router/courier/courier_int.h"
#include "router/courier/state.h"

enum {
    /* The time for queueing. Writes need more than reads, since large entries share a sync. */
    READS_QUEUE_US = 10 * 1000,
    WRITES_QUEUE_US = 40 * 1000,
    WRITES_SWING_US_MAX = 80 * 1000,
    NEARLY_FULL_MAX =
        256 << 10, /* A lane is nearly full in its last quarter, or with so little room. */
    DECAY_US = 5 * 1000 * 1000,
    TRICKLE_US_PER_BYTE = 4,   /* 250 KB/s, which even a slow shard takes. */
    BUSY_PAUSE_US = 10 * 1000, /* The first pause after "busy". It doubles. */
    BUSY_ROUNDS_MAX = 6,
    BATCHES_MIN = 4, /* An overloaded window has room for so many batches, or parts of rounds. */
    RECENT_US = 1000 * 1000,
    LIGHT_ROOM_MIN = 32 << 10, /* Even a leader without room takes half as much in each round. */
};

void router_lanes_init(struct router_group *group)
{
    for (enum router_lane_kind kind = 0; kind < ROUTER_LANE_COUNT; kind++)
        group->lanes[kind] =
            (struct router_lane){.group = group,
                                 .kind = kind,
                                 .window = router_window_new(
                                     kind == ROUTER_LANE_READS ? READS_QUEUE_US : WRITES_QUEUE_US)};
}

void router_lanes_change_leader(struct router_group *group)
{
    for (struct router_lane *lane = group->lanes; lane < group->lanes + ROUTER_LANE_COUNT; lane++) {
        router_window_forget_base(&lane->window);
        lane->pause_until_us = lane->busy_rounds = 0;
    }
}

uint64_t router_lane_id(const struct router_lane *lane)
{
    return (uint64_t)lane->group->id * ROUTER_LANE_COUNT + lane->kind;
}

size_t router_lane_limit(const struct router_lane *lane)
{
    return lane->window.limit;
}

static bool is_overloaded(const struct router_lane *lane, size_t limit)
{
    const struct router_window *window = &lane->window;
    return limit < ROUTER_WINDOW_FIRST / 2 ||
           (window->has_met_limit && window->full_us + RECENT_US >= lane->answered_sent_us);
}

/* Large batches would take a shard from the other routers. A drain would count their own time as distance, and a full
 * window with only a few of them makes the latency swing. The target allows for both, so that window would grow. */
size_t router_lane_batch_max(const struct router_lane *lane)
{
    const struct router_lane *spanning = &lane->group->lanes[ROUTER_LANE_SPANNING];
    size_t limit = lane->window.allowed;
    /* A window grows only by its answers. Batches of one key span no shards, so an unused window would keep them small. */
    if (lane->kind == ROUTER_LANE_WRITES &&
        (spanning->work > 0 || spanning->answered_us + RECENT_US >= lane->answered_sent_us))
        limit = base_earlier(limit, spanning->window.allowed);
    return is_overloaded(lane, limit) ? base_earlier(limit, ROUTER_WINDOW_FIRST) / BATCHES_MIN
                                      : SIZE_MAX;
}

/* Commands then wait for rounds while the window has room. That room must not be taken for the end of the overload. */
static bool limits_rounds(const struct router_courier *courier, const struct router_lane *lane)
{
    return lane->kind == ROUTER_LANE_WRITES && courier->now_us < courier->rounds_limited_until_us;
}

void router_lanes_begin_round(struct router_courier *courier)
{
    courier->forming_round++;
}

bool router_lane_fills(struct router_courier *courier, struct router_lane *lane, size_t work)
{
    lane->part_work = work + (lane->part_round == courier->forming_round ? lane->part_work : 0);
    lane->part_round = courier->forming_round;
    if (lane->part_work < lane->window.allowed / BATCHES_MIN ||
        !(limits_rounds(courier, lane) || is_overloaded(lane, lane->window.allowed)))
        return false;
    /* Or the window, and with it the rounds, could not grow. */
    lane->window.used_us = courier->now_us;
    return true;
}

void router_lanes_limit_rounds(struct router_courier *courier, uint64_t lasts_us)
{
    courier->rounds_limited_until_us = courier->now_us + lasts_us;
}

static uint64_t timeout_us(const struct router_courier *courier)
{
    return (uint64_t)courier->config.request_timeout_ms * 1000;
}

static uint64_t target_us(const struct router_courier *courier, const struct router_lane *lane)
{
    return router_window_target_us(&lane->window, timeout_us(courier));
}

/* ---- Room ---- */

bool router_lanes_may_be_full(const struct router_courier *courier)
{
    return courier->has_full_lane;
}

static enum router_lane_room room_within(size_t work, size_t allowed)
{
    size_t last = allowed / 4 < NEARLY_FULL_MAX ? allowed / 4 : NEARLY_FULL_MAX;
    return work + last < allowed || TORC_MUTANT(OVERLOAD_NO_WINDOW) ? ROUTER_LANE_OPEN
           : work < allowed                                         ? ROUTER_LANE_NEARLY_FULL
                                                                    : ROUTER_LANE_FULL;
}

static enum router_lane_room room_for_requests(const struct router_lane *lane)
{
    enum router_lane_room room = room_within(lane->work + lane->queued_work, lane->window.allowed);
    return room == ROUTER_LANE_FULL && lane->queued_work > 0 ? ROUTER_LANE_OVERFULL : room;
}

static enum router_lane_room room_for_bookings(const struct router_lane *lane)
{
    return room_within(lane->booked[false], lane->window.allowed + lane->overbooking);
}

/* Requests that wait for locks may fill a window, and only the answer to a later request shows that. So a
 * lane that has been idle for its target sends one more request. */
static uint64_t trickle_at_us(const struct router_courier *courier, const struct router_lane *lane,
                              size_t work)
{
    uint64_t since_us = lane->passed_us > lane->answered_us ? lane->passed_us : lane->answered_us;
    return lane->group->leader == ROUTER_NO_LEADER
               ? BASE_NEVER
               : since_us + target_us(courier, lane) + work * TRICKLE_US_PER_BYTE;
}

enum router_lane_room router_lane_room(const struct router_courier *courier,
                                       const struct router_lane *lane)
{
    enum router_lane_room requests = room_for_requests(lane), bookings = room_for_bookings(lane);
    if (requests != ROUTER_LANE_OPEN && lane->queued_work == 0 &&
        lane->booked_us < lane->period_us &&
        courier->now_us >= trickle_at_us(courier, lane, 0 /* work */))
        return ROUTER_LANE_OPEN;
    return requests > bookings ? requests : bookings;
}

/* If shards share a disk, connections that use them all gather at the one with the smallest window, and wait
 * several times longer than they need to. So a lane with long waits gets a larger part of the shared queue. */
void router_lane_note_wait(const struct router_courier *courier, struct router_lane *lane,
                           uint64_t waited_us)
{
    lane->window.urgency_us = (waited_us - base_earlier(waited_us, timeout_us(courier) / 3)) / 8;
}

static void watch(struct router_courier *courier, struct router_lane *lane)
{
    courier->has_full_lane = lane->group->has_full_lane = true;
}

/* The room for light clients follows the window, but not down to its minimum. A shard that stalls has the smallest
 * window just when the requests of light clients pile up, and a request without room waits behind all the bulk. */
static size_t light_room(const struct router_lane *lane)
{
    return lane->window.limit > LIGHT_ROOM_MIN ? lane->window.limit : LIGHT_ROOM_MIN;
}

bool router_lane_takes_light(const struct router_lane *lane, size_t work, size_t divisor)
{
    return lane->booked[true] + work <= light_room(lane) / divisor &&
           lane->light_work + work <= 2 * light_room(lane) / divisor;
}

void router_lanes_set_light(struct router_courier *courier, bool is_light)
{
    courier->adds_light = is_light;
}

/* ---- Requests ---- */

/* A shard may have become slower while its window was unused. So the limit falls to twice the recent use. */
static void decay(const struct router_courier *courier, struct router_lane *lane)
{
    size_t kept = courier->now_us < lane->decay_at_us + DECAY_US ? 2 * lane->peak_work : 0;
    kept = kept > ROUTER_WINDOW_FIRST ? kept : ROUTER_WINDOW_FIRST;
    if (lane->window.limit > kept)
        router_window_shrink(&lane->window, lane->window.limit - kept);
    lane->window.has_met_limit &= courier->now_us < lane->window.used_us + DECAY_US;
    lane->peak_work = 0;
    lane->window.urgency_us = 0;
    lane->decay_at_us = courier->now_us + DECAY_US;
}

/* Writes that add data leave the last part of the leader's credit to the other requests. */
static bool has_credit(const struct router_lane *lane, bool is_light)
{
    const struct router_group *group = lane->group;
    if (lane->kind < ROUTER_LANE_WRITES || group->leader == ROUTER_NO_LEADER)
        return true;
    const struct router_replica *leader = &group->replicas[group->leader];
    return leader->sequence + group->waiting.count <
           (is_light ? leader->credit : leader->write_credit);
}

bool router_lane_lets_pass(const struct router_courier *courier, const struct router_lane *lane,
                           size_t work)
{
    if (courier->now_us < lane->pause_until_us)
        return false;
    if (lane->kind == ROUTER_LANE_EXEMPT || TORC_MUTANT(OVERLOAD_NO_WINDOW))
        return true;
    return has_credit(lane, false /* is_light */) &&
           ((lane->work < lane->window.allowed && lane->work + work <= ROUTER_WINDOW_MAX) ||
            courier->now_us >= trickle_at_us(courier, lane, work));
}

void router_lane_pass(struct router_courier *courier, struct router_request *request)
{
    struct router_lane *lane = request->lane;
    router_request_enter(courier, request, ROUTER_REQUEST_WAITING, lane->group);
    router_request_count(request, &lane->work);
    lane->passed_us = courier->now_us;
    if (lane->work < ROUTER_WINDOW_MIN / 2)
        return;
    if (courier->now_us >= lane->decay_at_us)
        decay(courier, lane);
    if (lane->work > lane->peak_work)
        lane->peak_work = lane->work;
    if (2 * lane->work < lane->window.allowed)
        return;
    lane->window.used_us = courier->now_us;
    watch(courier, lane);
}

static bool has_light_room(const struct router_lane *lane, const struct router_request *request)
{
    return has_credit(lane, true /* is_light */) &&
           lane->light_work + request->work <= light_room(lane);
}

/* A light request that the leader has refused waits only for the pause. The leader refuses a whole window when its rate
 * falls, and the shard may need longer than a timeout for those requests.
 *
 * Small requests may be thousands, so they leave half of the room to light clients. */
struct router_request *router_lane_overtaker(const struct router_courier *courier,
                                             const struct router_lane *lane)
{
    if (courier->now_us < lane->pause_until_us)
        return NULL;
    struct router_request *light = lane->queues[ROUTER_QUEUE_LIGHT].first;
    if (light != NULL && has_light_room(lane, light))
        return light;
    struct router_request *small = lane->queues[ROUTER_QUEUE_SMALL].first;
    return small != NULL && router_lane_first(lane)->work > ROUTER_SMALL_WORK_MAX &&
                   lane->light_work + small->work <= lane->window.allowed / 2 &&
                   has_credit(lane, false /* is_light */)
               ? small
               : NULL;
}

void router_lane_bypass(struct router_courier *courier, struct router_request *request)
{
    router_request_enter(courier, request, ROUTER_REQUEST_WAITING, request->lane->group);
    router_request_count(request, &request->lane->light_work);
}

static void enqueue(struct router_courier *courier, struct router_request *request)
{
    router_request_enter(courier, request, ROUTER_REQUEST_THROTTLED, request->lane->group);
    router_request_count(request, &request->lane->queued_work);
    watch(courier, request->lane);
}

/* The first request of a long queue is always close to its deadline. If it were sent, the shard would spend its
 * capacity on requests whose outcomes nobody learns. So a request needs twice the present latency, and a quarter
 * of its time as a margin. Half of its time is always enough. The time without a leader is no sign of overload. */
bool router_lane_is_too_late(const struct router_courier *courier,
                             const struct router_request *request)
{
    const struct router_lane *lane = request->lane;
    uint64_t led_us = lane->group->led_us;
    uint64_t began_us = router_request_began_us(request),
             since_us = led_us > began_us ? led_us : began_us;
    if (lane->group->leader == ROUTER_NO_LEADER || lane->answered_us <= began_us ||
        (request->in_doubt && request->writes) || lane->window.full_us < since_us ||
        lane->answered_sent_us < since_us || TORC_MUTANT(OVERLOAD_LATE_SENT))
        return false;
    uint64_t waited_us = courier->now_us - since_us;
    uint64_t needed_us = 2 * (lane->answered_us - lane->answered_sent_us);
    needed_us = base_earlier(needed_us > waited_us / 3 ? needed_us : waited_us / 3, waited_us);
    if (courier->sink.has_hard_deadlines && request->writes)
        needed_us = waited_us; /* It gets no time after its deadline to learn its outcome. */
    /* An operation that has joined later gets half of its own time too. */
    needed_us = base_earlier(needed_us, courier->now_us - request->joined_us);
    return courier->now_us + needed_us > request->deadline_us;
}

/* An open stage holds locks, and the requests that fill the window may wait for those locks. A stage has only
 * one part under way, so its first part's wait for room limits the load. */
static bool continues_stage(const struct router_request *request)
{
    struct wire_request ops = router_request_encoded(request);
    struct wire_op op;
    return request->whole && wire_request_is_staged(&ops) &&
           wire_op_next(&ops, &(size_t){0}, &op) && op.a > 0;
}

/* The requests in the window may also wait for reserved keys. If the commit queued behind these requests, it would
 * wait until its own reservations have expired. */
static bool holds_keys(const struct router_courier *courier, const struct router_request *request)
{
    return continues_stage(request) || (request->has_reservations && request->writes &&
                                        !router_lane_is_too_late(courier, request));
}

void router_lane_add(struct router_courier *courier, struct router_lane *lane,
                     struct router_request *request)
{
    /* A new map routes all requests again, and must not cost a request its place in the window. */
    bool has_passed = request->counted_in == &lane->work;
    if (request->state != ROUTER_REQUEST_NEW) {
        router_booking_end(&request->booking);
        router_request_enter(courier, request, ROUTER_REQUEST_UNROUTED, lane->group);
    }
    request->lane = lane;
    request->work = router_request_work(courier, request);
    /* release.c decides whether the rest of its time is enough. */
    bool is_late = request->spent_us != 0 &&
                   request->deadline_us < courier->now_us + request->spent_us &&
                   lane->window.full_us > router_request_began_us(request);
    /* Light requests must not keep the window nearly full, since other clients wait until it has room. */
    bool is_light = request->is_light && !is_late && has_light_room(lane, request);
    if (has_passed ||
        (!is_late && lane->queued_work == 0 && !(is_light && lane->group->has_full_lane) &&
         router_lane_lets_pass(courier, lane, request->work)) ||
        holds_keys(courier, request) || router_request_seeks_outcome(request)) {
        router_lane_pass(courier, request);
    } else if (is_light) {
        router_lane_bypass(courier, request);
    } else {
        enqueue(courier, request);
    }
}

void router_lane_recount(struct router_courier *courier, struct router_request *request)
{
    size_t *sum = request->counted_in;
    router_request_uncount(request);
    request->work = router_request_work(courier, request);
    router_request_count(request, sum);
    if (2 * *sum >= request->lane->window.allowed)
        watch(courier, request->lane);
}

/* Reads pass writes that wait for a disk, but not those that keep a loop busy. So while reads are slow, writes
 * get a queue as short as that of reads. */
static void queue_time_choose(const struct router_courier *courier, struct router_lane *lane,
                              uint64_t took_us)
{
    enum { SLOW_READ_US = 2 * READS_QUEUE_US, REMEMBERED_US = 1000 * 1000 };
    uint64_t *until_us = &lane->group->slow_reads_until_us;
    if (lane->kind != ROUTER_LANE_READS) {
        bool has_slow_reads = courier->now_us < *until_us;
        lane->window.queue_us = has_slow_reads ? READS_QUEUE_US : WRITES_QUEUE_US;
        lane->window.swing_us_max = has_slow_reads ? 0 : WRITES_SWING_US_MAX;
    } else if (took_us > SLOW_READ_US && (took_us - SLOW_READ_US) / 2 > lane->window.least_us) {
        *until_us = courier->now_us + REMEMBERED_US;
    }
}

void router_lane_measure(struct router_courier *courier, const struct router_request *request)
{
    const struct router_group *group = request->group;
    struct router_lane *lane = request->lane;
    const struct router_window_answer answer = {.work = request->work,
                                                .sent_us = request->sent_at_us,
                                                .now_us = courier->now_us,
                                                .clock_us = base_hlc_to_ms(group->stamp) * 1000 +
                                                            courier->now_us - group->stamp_at_us,
                                                .timeout_us = timeout_us(courier)};
    queue_time_choose(courier, lane, answer.now_us - answer.sent_us);
    router_window_answer(&lane->window, &answer);
    if (2 * lane->work >= lane->window.allowed)
        watch(courier, lane);
}

void router_lane_pause(struct router_courier *courier, struct router_request *request)
{
    struct router_lane *lane = request->lane;
    enqueue(courier, request);
    if (lane->pause_until_us > courier->now_us)
        return;
    lane->pause_until_us = courier->now_us + ((uint64_t)BUSY_PAUSE_US << lane->busy_rounds);
    lane->busy_rounds += lane->busy_rounds < BUSY_ROUNDS_MAX;
}

void router_lanes_flush(struct router_courier *courier, struct router_group *group)
{
    for (size_t kind = 0; kind < ROUTER_LANE_COUNT; kind++) {
        for (struct router_request *at; (at = router_lane_first(&group->lanes[kind])) != NULL;)
            router_request_enter(courier, at, ROUTER_REQUEST_WAITING, group);
    }
}

/* ---- Failures ---- */

bool router_lane_is_stalled(const struct router_courier *courier, const struct router_lane *lane)
{
    /* Requests that are added during a stall renew it when they time out. */
    return lane->stalled_us > lane->answered_us &&
           courier->now_us - lane->stalled_us <= 2 * timeout_us(courier);
}

bool router_lane_has_leader_since(const struct router_lane *lane, uint64_t since_us)
{
    return lane->group->leader != ROUTER_NO_LEADER && lane->group->led_us <= since_us;
}

BASE_COUNTER(router_courier_counters, overload_refusals, "overload_refusals", TOTAL, "requests",
             "Commands and requests that were not sent, because their shard was overloaded.");

struct router_outcome router_courier_refuse_overload(struct router_courier *courier)
{
    courier->counters.overload_refusals++;
    return (struct router_outcome){.type = ROUTER_NOTHING_DONE, .reason = ROUTER_OVERLOADED};
}

const char *router_lane_note_failure(struct router_courier *courier, const struct router_lane *lane,
                                     uint64_t since_us)
{
    if (lane->group->leader == ROUTER_NO_LEADER)
        return "no leader was found";
    if (lane->answered_us <= since_us && lane->pause_until_us <= since_us &&
        (lane->work + lane->queued_work > 0 || router_lane_is_stalled(courier, lane)))
        return has_credit(lane, false /* is_light */) || lane->group->sent.count > 0
                   ? "the leader did not answer"
                   : "the leader takes no more requests at present";
    return router_courier_refuse_overload(courier).reason;
}

struct router_outcome router_lane_refuse(struct router_courier *courier, struct router_lane *lane)
{
    struct router_group *group = lane->group;
    uint64_t since_us = courier->now_us - base_earlier(courier->now_us, timeout_us(courier));
    if (lane->answered_us <= since_us && lane->work > 0)
        lane->stalled_us = courier->now_us;
    group->timeouts.nothing_done++;
    group->timeouts.reason = router_lane_note_failure(courier, lane, since_us);
    return (struct router_outcome){
        .type = ROUTER_NOTHING_DONE, .reason = group->timeouts.reason, .group = group->id};
}

/* ---- Periods ---- */

/* A request that much later ones have overtaken waits for something else than the queue, mostly for a lock. */
static void uncount_overtaken(struct router_lane *lane, uint64_t by_us)
{
    for (struct router_request *at = lane->group->sent.first;
         at != NULL && at->sent_at_us + by_us <= lane->answered_sent_us; at = at->next) {
        if (at->lane == lane)
            router_request_uncount(at);
    }
}

/* Whether requests have filled a window that the lane's booked work may use, during the present period. */
static bool was_full(const struct router_courier *courier, const struct router_lane *lane)
{
    const struct router_lane *spanning = &lane->group->lanes[ROUTER_LANE_SPANNING];
    return lane->window.full_us >= lane->period_us || limits_rounds(courier, lane) ||
           (lane->kind == ROUTER_LANE_WRITES && spanning->window.full_us >= lane->period_us &&
            !router_lane_is_stalled(courier, spanning));
}

static void bookings_expire(struct router_lane *lane, bool is_light)
{
    lane->booked[is_light] = 0;
    lane->generations[is_light]++;
}

/* Booked work may send less than it has booked, or use another lane, as a script does that only reads. The window
 * then gets no answers from which it could grow. So the room for bookings doubles while the shard has room. */
static void overbooking_adjust(const struct router_courier *courier, struct router_lane *lane)
{
    if (courier->now_us >= lane->period_end_us + DECAY_US ||
        lane->group->overfull_us >= lane->period_us || limits_rounds(courier, lane))
        lane->overbooking = 0;
    else if (lane->booked_out_us >= lane->period_us && !was_full(courier, lane) &&
             lane->overbooking < ROUTER_WINDOW_MAX)
        lane->overbooking = 2 * lane->overbooking + lane->window.limit;
}

static void period_advance(const struct router_courier *courier, struct router_lane *lane)
{
    if (courier->now_us < lane->period_end_us)
        return;
    if (courier->now_us >= lane->decay_at_us)
        decay(courier, lane);
    uncount_overtaken(lane, target_us(courier, lane) / 2);
    overbooking_adjust(courier, lane);
    bookings_expire(lane, true /* is_light */);
    if (!was_full(courier, lane) || courier->now_us - lane->expired_us >= timeout_us(courier) / 2) {
        bookings_expire(lane, false /* is_light */);
        lane->expired_us = courier->now_us;
    }
    lane->period_us = courier->now_us;
    lane->period_end_us = courier->now_us + target_us(courier, lane);
}

void router_lanes_turn(const struct router_courier *courier, struct router_group *group)
{
    for (size_t kind = 0; kind < ROUTER_LANE_EXEMPT; kind++)
        period_advance(courier, &group->lanes[kind]);
}

uint64_t router_lane_end_turn(struct router_courier *courier, struct router_lane *lane)
{
    bool is_limited = lane->kind != ROUTER_LANE_EXEMPT;
    bool is_full = is_limited && room_for_requests(lane) != ROUTER_LANE_OPEN;
    bool is_booked_out = is_limited && room_for_bookings(lane) != ROUTER_LANE_OPEN;
    if (is_full)
        lane->window.full_us = lane->window.used_us = courier->now_us;
    if (is_full && lane->queued_work > lane->window.limit)
        lane->group->overfull_us = courier->now_us;
    if (is_booked_out)
        lane->booked_out_us = courier->now_us;
    if (is_full || is_booked_out || lane->queued_work > 0)
        watch(courier, lane);
    uint64_t at_us = is_full || is_booked_out ? lane->period_end_us : BASE_NEVER;
    return lane->queued_work > 0 && lane->pause_until_us > courier->now_us
               ? base_earlier(at_us, lane->pause_until_us)
               : at_us;
}

/* ---- Bookings ---- */

void router_booking_begin(struct router_courier *courier, struct router_booking *booking,
                          struct router_lane *lane, uint32_t work, bool is_light)
{
    router_booking_end(booking);
    period_advance(courier, lane);
    *booking = (struct router_booking){lane, work, lane->generations[is_light], is_light};
    if (!is_light)
        lane->booked_us = courier->now_us;
    lane->booked[is_light] += work;
    if (room_for_bookings(lane) != ROUTER_LANE_OPEN)
        watch(courier, lane);
}

void router_booking_end(struct router_booking *booking)
{
    struct router_lane *lane = booking->lane;
    /* The number of a generation repeats after many minutes, so the sum may lack a very old booking. */
    if (lane != NULL && booking->generation == lane->generations[booking->is_light] &&
        lane->booked[booking->is_light] >= booking->work)
        lane->booked[booking->is_light] -= booking->work;
    booking->lane = NULL;
}
