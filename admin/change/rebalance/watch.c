#include "admin/change/rebalance/watch.h"

#include "admin/cli/interrupt.h"
#include "admin/cli/progress.h"
#include "admin/cli/report.h"
#include "admin/change/rebalance/time_left.h"
#include "admin/cli/wait.h"

#define PAUSED_TEXT "moves are paused; `torc-admin rebalance --resume` lets them continue"
/* Does not suggest resuming the moves: that would delete old copies that may still be needed. */
#define DIFFERS_TEXT                                                                               \
    "moves are paused: what arrived of a vnode is not what left; `torc-admin move compare` shows " \
    "the keys, and `torc-admin status` says what to do"

struct watch {
    const struct admin_target *target;
    uint64_t map_version;
    FILE *out;
    struct admin_status status;
    struct admin_pace pace;
    struct admin_progress progress;
    struct admin_time_left time_left;
    bool begun;           /* A map has arrived, so `pace` is set. */
    bool may_lack_orders; /* The map shows no moves, but it may lack their order. */
    const char *paused;   /* Why nothing moves by the newest map. NULL: moves are not paused. */
    uint64_t seen_ms;     /* Time of the last map. */
    uint64_t said_ms;     /* Time when the reasons were last printed. */
};

/* Gets the newest map and its moves. Returns false if no node answers with a map that is new
 * enough. */
static bool look(struct watch *watch, struct admin_moves *ret_moves)
{
    admin_status_free(&watch->status);
    admin_status_discover(watch->target, &watch->status);
    watch->may_lack_orders = false;
    if (watch->status.map == NULL || watch->status.map->version < watch->map_version)
        return false;
    watch->map_version = watch->status.map->version;
    admin_moves_read(&watch->status, ret_moves);
    watch->may_lack_orders = !watch->begun && ret_moves->left == 0 && ret_moves->may_be_missing;
    if (watch->may_lack_orders)
        admin_moves_free(ret_moves);
    return !watch->may_lack_orders;
}

static void pace_take(struct watch *watch, const struct admin_moves *moves, uint64_t now_ms)
{
    if (watch->begun) {
        admin_pace_take(&watch->pace, moves, now_ms);
    } else {
        admin_pace_start(&watch->pace, moves, now_ms);
        if (moves->left > 0)
            admin_progress_start(&watch->progress, watch->out, "moving", "vnodes", moves->left);
        watch->progress.counts_down = true; /* Some vnodes may have moved before. */
        watch->begun = true;
    }
    if (watch->pace.total == 0)
        return;
    watch->progress.total = watch->pace.total;
    watch->progress.left_ms_min = admin_time_left_take(&watch->time_left, moves, now_ms);
    if (admin_pace_is_still(&watch->pace, now_ms))
        watch->progress.left_ms_min = UINT64_MAX;
    admin_progress_show(&watch->progress, watch->pace.total - watch->pace.left);
}

/* Prints why nothing moves, at most once in ADMIN_PACE_STILL_MS. `moves` is NULL if there is no
 * map. */
static void still_say(struct watch *watch, const struct admin_moves *moves, uint64_t now_ms)
{
    static struct admin_reasons reasons;
    if (now_ms - watch->said_ms < ADMIN_PACE_STILL_MS)
        return;
    watch->said_ms = now_ms;
    admin_progress_break(&watch->progress);
    if (watch->may_lack_orders) {
        admin_print(watch->out, ADMIN_MOVES_MISSING_TEXT "\n");
        fflush(watch->out);
        return;
    }
    if (moves == NULL) {
        fprintf(watch->out, "no node answers with the cluster's map; the moves do not need this "
                            "command, and it continues asking\n");
        return;
    }
    admin_moves_explain(&watch->status, moves, &reasons);
    fprintf(watch->out, "nothing moves:\n");
    for (size_t i = 0; i < reasons.count; i++)
        admin_print(watch->out, "  %s\n", reasons.items[i]);
    fflush(watch->out);
}

/* Reports a pause at once. still_say would only do so after ADMIN_PACE_STILL_MS. */
static void pause_take(struct watch *watch, const struct admin_moves *moves)
{
    const char *before = watch->paused;
    watch->paused = !moves->paused ? NULL : moves->differing > 0 ? DIFFERS_TEXT : PAUSED_TEXT;
    if (watch->paused == NULL || before != NULL || moves->left == 0)
        return;
    admin_progress_break(&watch->progress);
    admin_print(watch->out, "%s\n", watch->paused);
    fflush(watch->out);
}

/* Looks once and shows the result. Returns true if all vnodes are where they should be. */
static bool step(struct watch *watch)
{
    struct admin_moves moves;
    bool known = look(watch, &moves);
    uint64_t now_ms = admin_now_ms();
    if (!known) {
        if (now_ms - watch->seen_ms >= ADMIN_PACE_STILL_MS)
            still_say(watch, NULL, now_ms);
        return false;
    }
    watch->seen_ms = now_ms;
    pace_take(watch, &moves, now_ms);
    pause_take(watch, &moves);
    if (admin_pace_is_still(&watch->pace, now_ms))
        still_say(watch, &moves, now_ms);
    admin_moves_free(&moves);
    return watch->pace.left == 0;
}

int admin_watch(const struct admin_target *target, uint64_t map_version, FILE *out,
                struct admin_pace *ret_pace)
{
    static struct watch watch;
    watch = (struct watch){.target = target, .map_version = map_version, .out = out};
    watch.seen_ms = admin_now_ms();
    admin_interrupt_catch(ADMIN_INTERRUPT_HANGUP | ADMIN_INTERRUPT_EINTR);
    bool done = step(&watch);
    while (!done && !admin_is_interrupted()) {
        admin_wait_delay(admin_pace_look_ms(&watch.pace));
        done = step(&watch);
    }
    admin_interrupt_release();
    if (watch.begun && watch.pace.total > 0)
        admin_progress_end(&watch.progress, watch.pace.total - watch.pace.left);
    admin_status_free(&watch.status);
    admin_time_left_free(&watch.time_left);
    *ret_pace = watch.pace;
    if (done)
        return 0;
    if (watch.paused != NULL)
        admin_print(out, "%s\n", watch.paused);
    else
        admin_print(out, "the moves continue without this command; `torc-admin rebalance --watch` "
                         "shows them again, --pause and --cancel stop them\n");
    return ADMIN_EXIT_MOVING;
}
