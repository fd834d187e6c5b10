#include "admin/change/rebalance/watch.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "tests/unit/admin/mock.h"

static struct mock mock;
static struct admin_target target;
static char *text;
static size_t text_size;
static FILE *out;

/* Starts a mock in which `moving` vnodes of shard 1 should move to shard 2. */
static void start(const struct mock_options *options, uint32_t moving)
{
    mock_start(&mock, options);
    for (uint32_t v = 0; v < moving; v++)
        mock.map->ring->targets[2 * v] = 2;
    target = (struct admin_target){.count = 1};
    snprintf(target.addresses[0], sizeof(target.addresses[0]), "%s", mock.address);
    out = open_memstream(&text, &text_size);
}

static void stop(void)
{
    fclose(out);
    free(text);
    mock_stop(&mock);
}

/* The command ends when the last vnode has arrived. */
Test(watch, ends_when_all_have_arrived, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2, .moved_per_status = 5};
    struct admin_pace pace;
    start(&options, 12);
    cr_assert_eq(admin_watch(&target, 1, out, &pace), 0);
    cr_assert_eq(pace.left, 0);
    cr_assert_eq(
        memcmp(mock.map->ring->owners, mock.map->ring->targets, MOCK_VNODES * sizeof(uint32_t)), 0);
    stop();
}

static void *interrupt(void *context)
{
    while (*(volatile uint64_t *)context < 6) /* Wait until it has asked more than once. */
        admin_wait_delay(1);
    kill(getpid(), SIGINT);
    return NULL;
}

/* Ctrl-C ends the command, which then prints that the moves continue. */
Test(watch, an_interrupt_changes_nothing, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2};
    struct admin_pace pace;
    pthread_t thread;
    start(&options, 3);
    pthread_create(&thread, NULL, interrupt, &mock.number);
    cr_assert_eq(admin_watch(&target, 1, out, &pace), ADMIN_EXIT_MOVING);
    pthread_join(thread, NULL);
    cr_assert_eq(pace.left, 3);
    fflush(out);
    cr_assert_not_null(strstr(text, "the moves continue"), "%s", text);
    cr_assert_eq(mock.orders + mock.settings, 0);
    stop();
}

/* Watches paused moves until a signal ends the command. */
static void watch_paused(const struct mock_options *options)
{
    struct admin_pace pace;
    pthread_t thread;
    start(options, 3);
    mock.map->moves->paused = 1;
    pthread_create(&thread, NULL, interrupt, &mock.number);
    cr_assert_eq(admin_watch(&target, 1, out, &pace), ADMIN_EXIT_MOVING);
    pthread_join(thread, NULL);
    fflush(out);
}

/* The command says at its start, and again at its end, that moves are paused. */
Test(watch, paused_moves_do_not_go_on, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2};
    watch_paused(&options);
    cr_assert_str_eq(text,
                     "moves are paused; `torc-admin rebalance --resume` lets them continue\n"
                     "moves are paused; `torc-admin rebalance --resume` lets them continue\n");
    stop();
}

/* If resuming the moves would delete a copy that may be needed, the text does not advise it. */
Test(watch, kept_copies_are_not_risked, .timeout = 60)
{
    static const struct mock_options options = {
        .shards = 2, .obstacle = "the old copy is kept", .differs = true};
    watch_paused(&options);
    cr_assert_null(strstr(text, "--resume"), "%s", text);
    cr_assert_not_null(strstr(text, "`torc-admin status` says what to do"), "%s", text);
    stop();
}

/* Without a leader of the placement group, a map without moves does not end the command. */
Test(watch, waits_for_a_map_that_has_all_orders, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2, .no_placement_leader = true};
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGINT};
    struct admin_pace pace;
    timer_t timer;
    start(&options, 0);
    cr_assert_eq(timer_create(CLOCK_MONOTONIC, &event, &timer), 0);
    cr_assert_eq(timer_settime(timer, 0, &(struct itimerspec){.it_value.tv_sec = 14}, NULL), 0);
    cr_assert_eq(admin_watch(&target, 1, out, &pace), ADMIN_EXIT_MOVING);
    fflush(out);
    cr_assert_not_null(strstr(text, "newer orders may be missing"), "%s", text);
    stop();
}

/* If nothing moves for ten seconds, the command prints the reason and continues watching. */
Test(watch, says_why_nothing_moves, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2,
                                                .moved_per_status = MOCK_VNODES,
                                                .idle_statuses = 30,
                                                .obstacle = "its disk is full"};
    struct admin_pace pace;
    start(&options, 3);
    cr_assert_eq(admin_watch(&target, 1, out, &pace), 0);
    fflush(out);
    cr_assert_not_null(strstr(text, "moving 3 vnodes left  "), "%s", text);
    cr_assert_not_null(
        strstr(text, "nothing moves:\n  vnode 0 from shard 1 to 2: its disk is full\n"), "%s",
        text);
    stop();
}
