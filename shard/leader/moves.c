#include "shard/leader/moves.h"

#include <string.h>

#include "ring/balancer/moves.h"
#include "lib/base/assert.h"
#include "ring/token.h"
#include "shard/machine/locks/stages.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/vnodes/vnodes.h"

enum { WINDOW_LOOK_MS = 60000 }; /* The clock may be set while moves wait for their window. */

/* A scan of the mover, or a hold if `rows` is NULL. */
struct moves_scan {
    struct shard_moves *moves;
    struct shard_vnode_scan *rows;
    struct store_hold hold;
    bool waits; /* It is in the list `waiting`. */
    struct moves_scan *next;
};

struct shard_moves {
    const struct base_allocator *allocator;
    struct shard_machine *machine;
    const struct cluster_map *map;
    uint64_t map_version;    /* Version of the map at the mover's last turn. */
    bool awaited_sums;       /* The result of awaits_sums then. */
    uint64_t judged_version; /* The version of the map for which the next field holds. */
    bool are_automatic;      /* See balancer_moves_are_automatic. */
    uint64_t window_at_ms;   /* The window is closed: look again then. BASE_NEVER: it is open. */
    struct move_mover_config config;
    struct move_mover_history history;
    struct move_mover *mover;     /* Exists from shard_moves_lead to shard_moves_retire. */
    struct store_value row, open; /* Values that the mover borrows until its next call. */
    struct moves_scan *waiting;   /* The scans that lacked a row in the mover's last turn. */
    uint8_t *request;
    size_t request_capacity;
};

/* ---- The group as the mover sees it (struct move_group) ---- */

static const struct move_vnode *group_vnode(void *context, uint32_t vnode)
{
    const struct shard_moves *moves = context;
    return shard_vnode_at(moves->machine, vnode);
}

/* No copy begins before the first count has settled: nothing could check the copy's rows. */
static bool awaits_sums(const struct shard_moves *moves)
{
    return !shard_first_count_is_settled(moves->machine);
}

static bool wishes_have_changed(const struct shard_moves *moves)
{
    return moves->map_version != moves->map->version || moves->awaited_sums != awaits_sums(moves);
}

static struct move_wish group_wish(void *context, uint32_t vnode)
{
    const struct shard_moves *moves = context;
    const struct cluster_map *map = moves->map;
    if (map->version == 0 || vnode >= UINT32_C(1) << map->vnode_bits)
        return (struct move_wish){0};
    return (struct move_wish){awaits_sums(moves) ? 0 : map->targets[vnode], map->orders[vnode],
                              map->epochs[vnode]};
}

static void *group_scan(void *context, uint32_t vnode)
{
    struct shard_moves *moves = context;
    struct moves_scan *scan = base_alloc(moves->allocator, sizeof(*scan));
    *scan =
        (struct moves_scan){.moves = moves, .rows = shard_vnode_scan_new(moves->machine, vnode)};
    return scan;
}

static void end_waiting(struct moves_scan *scan)
{
    if (!scan->waits)
        return;
    struct moves_scan **at = &scan->moves->waiting;
    while (*at != scan)
        at = &(*at)->next;
    *at = scan->next;
    scan->waits = false;
}

static void set_waiting(struct moves_scan *scan, bool waits)
{
    end_waiting(scan);
    if (!waits)
        return;
    scan->waits = true;
    scan->next = scan->moves->waiting;
    scan->moves->waiting = scan;
}

static enum torc_status group_scan_next(void *context, struct move_row *ret_row)
{
    struct moves_scan *scan = context;
    enum torc_status status = shard_vnode_scan_try(scan->rows, ret_row);
    set_waiting(scan, status == TORC_IO);
    return status;
}

static void group_scan_end(void *context)
{
    struct moves_scan *scan = context;
    end_waiting(scan);
    shard_vnode_scan_free(scan->rows);
    store_hold_release(&scan->hold);
    base_free(scan->moves->allocator, scan, sizeof(*scan));
}

static void *group_hold(void *context)
{
    struct shard_moves *moves = context;
    struct moves_scan *scan = base_alloc(moves->allocator, sizeof(*scan));
    *scan = (struct moves_scan){.moves = moves, .hold.reads_later = true};
    return scan;
}

static size_t group_ask(void *context, struct base_bytes key)
{
    struct moves_scan *scan = context;
    return shard_vnode_row_ask(scan->moves->machine, key, &scan->hold);
}

static bool group_has_come(void *context)
{
    struct moves_scan *scan = context;
    set_waiting(scan, !store_hold_is_ready(&scan->hold));
    return !scan->waits;
}

/* The mover borrows a value only until it asks for the next one. */
static void give_back(struct store_value *value)
{
    if (value->release != NULL)
        store_value_release(value);
    *value = (struct store_value){0};
}

static enum torc_status group_row(void *context, struct base_bytes key, struct move_row *ret_row)
{
    struct shard_moves *moves = context;
    give_back(&moves->row);
    return shard_vnode_row(moves->machine, key, ret_row, &moves->row);
}

static enum torc_status group_open_keys(void *context, uint32_t vnode, struct base_bytes *ret_rows)
{
    struct shard_moves *moves = context;
    give_back(&moves->open);
    enum torc_status status = shard_vnode_open_keys(moves->machine, vnode, &moves->open);
    if (status == TORC_OK)
        *ret_rows = moves->open.bytes;
    return status;
}

static bool group_record(void *context, uint32_t vnode, size_t *cursor,
                         struct move_record *ret_record)
{
    const struct shard_moves *moves = context;
    return shard_vnode_record(moves->machine, vnode, cursor, ret_record);
}

static uint16_t group_expired_ms(void *context, uint32_t vnode)
{
    return shard_vnode_expired_ms(((const struct shard_moves *)context)->machine, vnode);
}

static uint64_t group_clock(void *context)
{
    struct shard_machine_info info;
    shard_machine_info(((const struct shard_moves *)context)->machine, &info);
    return info.clock;
}

static uint64_t group_deleted(void *context, uint32_t vnode)
{
    const struct shard_moves *moves = context;
    return shard_vnode_deleted_at(moves->machine, vnode);
}

static bool group_is_locked(void *context, uint32_t vnode)
{
    const struct shard_moves *moves = context;
    return shard_vnode_is_locked(moves->machine, vnode);
}

static void group_watch(void *context, uint32_t vnode, bool watched)
{
    const struct shard_moves *moves = context;
    shard_vnode_watch(moves->machine, vnode, watched);
}

static void group_written(void *context, uint32_t vnode, struct base_bytes key)
{
    const struct shard_moves *moves = context;
    move_mover_written(moves->mover, vnode, key);
}

/* ---- Life ---- */

struct shard_moves *shard_moves_new(uint32_t group, size_t entry_bytes_max, size_t chunk_bytes,
                                    struct shard_machine *machine, const struct cluster_map *map,
                                    const struct base_allocator *allocator)
{
    struct shard_moves *moves = base_alloc_zero(allocator, sizeof(*moves));
    moves->allocator = allocator;
    moves->machine = machine;
    moves->map = map;
    moves->window_at_ms = BASE_NEVER;
    struct move_mover_config config =
        move_mover_preset(group, UINT32_C(1) << shard_machine_vnode_bits(machine),
                          entry_bytes_max - SHARD_MOVE_VALUE_AT);
    if (chunk_bytes > 0 && chunk_bytes < config.chunk_bytes) {
        config.chunk_bytes = chunk_bytes;
        config.window_bytes = 2 * chunk_bytes;
        config.group_window_bytes = 2 * config.window_bytes;
    }
    moves->config = config;
    return moves;
}

void shard_moves_free(struct shard_moves *moves)
{
    if (moves == NULL)
        return;
    shard_moves_retire(moves);
    give_back(&moves->row);
    give_back(&moves->open);
    base_array_free(moves->allocator, moves->request, &moves->request_capacity, 1);
    base_free(moves->allocator, moves, sizeof(*moves));
}

void shard_moves_lead(struct shard_moves *moves, struct base_generation generation, uint64_t now_ms)
{
    TORC_ASSERT(moves->mover == NULL);
    const struct move_group calls = {
        .vnode = group_vnode,
        .wish = group_wish,
        .scan = group_scan,
        .scan_next = group_scan_next,
        .scan_end = group_scan_end,
        .row = group_row,
        .hold = group_hold,
        .ask = group_ask,
        .has_come = group_has_come,
        .hold_end = group_scan_end,
        .open_keys = group_open_keys,
        .record = group_record,
        .expired_ms = group_expired_ms,
        .clock = group_clock,
        .deleted = group_deleted,
        .is_locked = group_is_locked,
        .watch = group_watch,
        .context = moves,
    };
    moves->map_version = moves->map->version;
    moves->awaited_sums = awaits_sums(moves);
    moves->mover = move_mover_new(&moves->config, &calls, &moves->history, generation, now_ms,
                                  moves->allocator);
    const struct shard_vnode_watcher watcher = {.written = group_written, .context = moves};
    shard_vnodes_set_watcher(moves->machine, &watcher);
}

void shard_moves_retire(struct shard_moves *moves)
{
    move_mover_free(moves->mover);
    moves->mover = NULL;
    shard_vnodes_set_watcher(moves->machine, NULL);
}

void shard_moves_dropped(struct shard_moves *moves)
{
    if (moves->mover != NULL)
        move_mover_dropped(moves->mover);
}

/* ---- Events ---- */

enum torc_status shard_moves_receive(struct shard_moves *moves, const struct move_message *message)
{
    if (message->entry.size > 0 && !shard_move_fits(moves->machine, message->entry))
        return TORC_MALFORMED;
    if (moves->mover == NULL)
        return move_mover_is_valid_message(&moves->config, message) ? TORC_OK : TORC_MALFORMED;
    return move_mover_receive(moves->mover, message);
}

void shard_moves_unlocked(struct shard_moves *moves)
{
    if (moves->mover != NULL)
        move_mover_unlocked(moves->mover);
}

void shard_moves_applied(struct shard_moves *moves, uint32_t vnode)
{
    if (moves->mover != NULL)
        move_mover_applied(moves->mover, vnode);
}

void shard_moves_wrote(struct shard_moves *moves, uint64_t ms)
{
    if (moves->mover != NULL)
        move_mover_wrote(moves->mover, ms);
}

/* ---- The turn ---- */

struct turn { /* The context of the mover's turn. */
    struct shard_moves *moves;
    const struct shard_leader_sink *sink;
    struct shard_throttle *throttle;
};

/* Wraps an entry of shard/move/entry.h in an internal request. Borrowed until the next call. */
static struct base_bytes request_of(struct shard_moves *moves, struct base_bytes entry)
{
    size_t size = SHARD_MOVE_VALUE_AT + entry.size;
    moves->request =
        base_array_reserve(moves->allocator, moves->request, &moves->request_capacity, size, 1);
    memcpy(moves->request + SHARD_MOVE_VALUE_AT, entry.data, entry.size);
    size = shard_move_op_write(entry.size, moves->request, size);
    return base_bytes_of(moves->request, size);
}

static bool turn_propose(void *context, struct base_bytes entry)
{
    const struct turn *at = context;
    return at->sink->propose(at->sink->context, request_of(at->moves, entry));
}

static bool turn_propose_next(void *context, struct base_bytes entry)
{
    const struct turn *at = context;
    return at->sink->propose_entry(at->sink->context, request_of(at->moves, entry)) > 0;
}

static bool turn_takes_chunk(void *context, size_t size)
{
    const struct turn *at = context;
    return shard_throttle_take(at->throttle, SHARD_WRITE_CHUNK, size);
}

static void turn_send(void *context, const struct move_message *message)
{
    const struct turn *at = context;
    at->sink->send(at->sink->context,
                   &(struct shard_leader_message){.to = message->to, .move = message});
}

/* Finds out whether the throttle and the window of automatic balancing hold, and whether the window is open. */
static void follow_balancer(struct shard_moves *moves, const struct shard_moves_turn *turn)
{
    if (moves->judged_version != moves->map->version) {
        moves->judged_version = moves->map->version;
        moves->are_automatic = balancer_moves_are_automatic(moves->map);
    }
    uint64_t wait_ms = moves->are_automatic ? balancer_moves_wait_ms(moves->map, turn->unix_ms) : 0;
    if (wait_ms == 0 && moves->window_at_ms != BASE_NEVER)
        move_mover_mapped(moves->mover);
    moves->window_at_ms =
        wait_ms == 0 ? BASE_NEVER : turn->now_ms + base_earlier(wait_ms, WINDOW_LOOK_MS);
}

void shard_moves_turn(struct shard_moves *moves, const struct shard_moves_turn *turn,
                      const struct shard_leader_sink *sink)
{
    TORC_ASSERT(moves->mover != NULL);
    follow_balancer(moves, turn);
    struct turn at = {moves, sink, turn->throttle};
    const struct move_turn calls = {
        .now_ms = turn->now_ms,
        .quiet = turn->quiet,
        .disk_full = turn->disk_full,
        .clock_is_ahead = turn->clock_is_ahead,
        .paused = moves->map->moves.paused,
        .defers_copies = moves->window_at_ms != BASE_NEVER,
        .defers_seals = turn->defers_seals,
        .removed_groups_answer = moves->map->unasked_count == 0,
        .bytes_max = moves->are_automatic ? balancer_moves_bytes_max(moves->map)
                                          : moves->map->moves.bytes_max,
        .processors = turn->processors,
        .request_ms = turn->request_ms,
        .delay = turn->delay,
        .propose = turn_propose,
        .propose_next = turn_propose_next,
        .takes_chunk = turn->throttle != NULL ? turn_takes_chunk : NULL,
        .send = turn_send,
        .context = &at,
    };
    if (wishes_have_changed(moves))
        move_mover_mapped(moves->mover);
    moves->map_version = moves->map->version;
    moves->awaited_sums = awaits_sums(moves);
    while (moves->waiting != NULL)
        end_waiting(moves->waiting);
    move_mover_turn(moves->mover, &calls);
}

bool shard_moves_await_rows(const struct shard_moves *moves)
{
    return moves->waiting != NULL;
}

uint64_t shard_moves_wake_at(const struct shard_moves *moves)
{
    if (moves->mover == NULL)
        return BASE_NEVER;
    for (const struct moves_scan *scan = moves->waiting; scan != NULL; scan = scan->next) {
        if (scan->rows != NULL ? shard_vnode_scan_is_ready(scan->rows)
                               : store_hold_is_ready(&scan->hold))
            return 0;
    }
    return wishes_have_changed(moves)
               ? 0
               : base_earlier(move_mover_wake_at(moves->mover), moves->window_at_ms);
}

/* ---- What moves ask of the leader ---- */

bool shard_moves_want_pause(const struct shard_moves *moves)
{
    /* The leader may have a hole. A move would copy it, and then delete the rows of this replica. */
    return shard_first_count_differs(moves->machine) ||
           (moves->mover != NULL && move_mover_wants_pause(moves->mover));
}

bool shard_moves_hold_writes(const struct shard_moves *moves)
{
    return moves->mover != NULL && move_mover_holds_writes(moves->mover);
}

bool shard_moves_wants_quiet(const struct shard_moves *moves)
{
    return moves->mover != NULL && move_mover_wants_quiet(moves->mover);
}

/* Whether the predicate is true for the vnode of any key of the request. */
static bool any_vnode(const struct shard_moves *moves, const struct wire_request *request,
                      bool (*predicate)(const struct move_mover *mover, uint32_t vnode))
{
    unsigned vnode_bits = shard_machine_vnode_bits(moves->machine);
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.key.size > 0 &&
            predicate(moves->mover, ring_vnode(ring_token(op.key, vnode_bits), vnode_bits)))
            return true;
    }
    return false;
}

bool shard_moves_await(const struct shard_moves *moves, const struct wire_request *request)
{
    return moves->mover != NULL && move_mover_takes(moves->mover) &&
           any_vnode(moves, request, move_mover_awaits);
}

bool shard_moves_keep_locks_off(const struct shard_moves *moves, const struct wire_request *request)
{
    if (moves->mover == NULL)
        return false;
    uint32_t count = shard_request_locks_all_vnodes(request)
                         ? 1U << shard_machine_vnode_bits(moves->machine)
                         : 0;
    for (uint32_t vnode = 0; vnode < count; vnode++) {
        if (move_mover_keeps_locks_off(moves->mover, vnode))
            return true;
    }
    return any_vnode(moves, request, move_mover_keeps_locks_off);
}

/* ---- Status ---- */

bool shard_moves_status(const struct shard_moves *moves, struct move_cursor *cursor,
                        struct move_status *ret_status)
{
    return moves->mover != NULL && move_mover_status(moves->mover, cursor, ret_status);
}

const struct move_mover_counters *shard_moves_counters(const struct shard_moves *moves)
{
    return &moves->history.counters;
}

bool shard_moves_locked_by(const struct shard_moves *moves, uint32_t vnode, struct txn_age *ret_age)
{
    const struct txn_participant *participant = shard_machine_participant(moves->machine);
    unsigned vnode_bits = shard_machine_vnode_bits(moves->machine);
    const struct txn_prepared *prepared;
    for (size_t i = 0; (prepared = txn_participant_prepared(participant, i)) != NULL; i++) {
        const struct txn_lock *cursor = NULL;
        struct txn_lock_want lock;
        while (txn_hold_next(&prepared->hold, &cursor, &lock)) {
            if (ring_vnode(ring_token(lock.key, vnode_bits), vnode_bits) != vnode)
                continue;
            *ret_age = prepared->hold.age;
            return true;
        }
    }
    const struct shard_stage *stage = shard_stage_in_vnode(moves->machine, vnode);
    if (stage != NULL)
        *ret_age = stage->first->hold.age;
    return stage != NULL;
}

void shard_moves_check(const struct shard_moves *moves)
{
    if (moves->mover != NULL)
        move_mover_check(moves->mover);
}
