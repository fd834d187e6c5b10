#include "tests/cost/fairness.h"

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "tests/cost/cluster.h"
#include "tests/cost/world.h"
#include "tests/lib/long.h"

enum {
    LONG_CLIENTS = 3,
    COMMITS_MIN = 5,     /* A scene lasts until each long client has so many. */
    SCENE_MS_MAX = 90000 /* On the virtual clock. */
};

#define SHARED_MULTI "MULTI\r\nINCR a1\r\nINCR a2\r\nINCR a3\r\nINCR a4000\r\nEXEC\r\n"
#define SCATTERED_MULTI                                                                            \
    "MULTI\r\nINCR a1\r\nINCR a2\r\nINCR a3\r\nINCR a2500\r\nINCR a4999\r\nINCR a5000\r\nEXEC\r\n"
#define SPREAD_MULTI "MULTI\r\nINCR a1\r\nINCR b2\r\nINCR c3\r\nINCR a4000\r\nEXEC\r\n"
#define SHARED_EVAL  "EVAL \"for i=1,4 do redis.call('INCR',KEYS[i]) end\" 4 a1 a2 a3 a4000\r\n"

/* Every third scene runs without --long too. */
static const struct scene {
    const char *name;
    const char *prefixes; /* A letter for each long client, with which its keys begin. */
    const char *commands; /* The short client sends these. */
    uint64_t round_ms;
    unsigned passes_max; /* Long scripts that may end while one short transaction waits. */
} scenes[] = {
    {"MULTI, quick rounds", "aaa", SHARED_MULTI, 5, 1},
    {"MULTI, slow rounds", "aaa", SHARED_MULTI, 30, 1},
    /* Conflicts in several parts make the scripts take turns in the router too. */
    {"MULTI, scattered keys", "aaa", SCATTERED_MULTI, 10, 1},
    {"script", "aaa", SHARED_EVAL, 15, 1},
    {"one key", "aaa", "INCR a1\r\n", 15, 1},
    {"MGET", "aaa", "MGET a1 a2 a3 a4000\r\n", 15, 1},
    /* All three may hold their locks when the short one comes. */
    {"MULTI, scripts with keys of their own", "abc", SPREAD_MULTI, 15, LONG_CLIENTS},
};

struct tally {
    unsigned commits[LONG_CLIENTS], short_count, errors;
    unsigned passes, passes_max; /* For the short transaction that waits now, and for any. */
    uint64_t now_ms, sent_ms, wait_max_ms;
};

static void long_send(uint32_t client, char prefix)
{
    char line[128];
    snprintf(line, sizeof(line),
             "EVAL \"for i=1,5000 do redis.call('INCR',ARGV[1]..i) end\" 0 %c\r\n", prefix);
    cost_cluster_send(client, base_bytes_text(line));
}

static bool has_ended(uint32_t client, struct tally *tally)
{
    struct base_bytes replies = cost_cluster_replies(client);
    struct base_bytes error = replies.size > 0 ? cost_replies_error(replies) : replies;
    if (error.size > 0 && tally->errors++ == 0)
        printf("%.*s\n", (int)error.size, error.data);
    return replies.size > 0;
}

/* Returns true if each long client has committed often enough. */
static bool longs_go_on(const struct scene *scene, const uint32_t *clients, struct tally *tally)
{
    bool is_enough = true;
    for (size_t i = 0; i < LONG_CLIENTS; i++) {
        if (has_ended(clients[i], tally)) {
            tally->commits[i]++;
            tally->passes++;
            long_send(clients[i], scene->prefixes[i]);
        }
        is_enough &= tally->commits[i] >= COMMITS_MIN;
    }
    return is_enough;
}

static void short_goes_on(const struct scene *scene, uint32_t client, struct tally *tally)
{
    if (tally->passes > tally->passes_max)
        tally->passes_max = tally->passes;
    if (tally->now_ms - tally->sent_ms > tally->wait_max_ms)
        tally->wait_max_ms = tally->now_ms - tally->sent_ms;
    if (!has_ended(client, tally))
        return;
    tally->short_count++;
    tally->passes = 0;
    tally->sent_ms = tally->now_ms;
    cost_cluster_send(client, base_bytes_text(scene->commands));
}

static bool is_fair(const struct scene *scene)
{
    struct tally tally = {0};
    uint32_t longs[LONG_CLIENTS];
    bool is_enough = false;
    cost_cluster_start();
    for (size_t i = 0; i < LONG_CLIENTS; i++) {
        longs[i] = cost_cluster_connect();
        long_send(longs[i], scene->prefixes[i]);
    }
    uint32_t client = cost_cluster_connect();
    cost_cluster_send(client, base_bytes_text(scene->commands));
    for (; !is_enough && tally.now_ms < SCENE_MS_MAX; tally.now_ms += scene->round_ms) {
        cost_cluster_step(scene->round_ms);
        short_goes_on(scene, client, &tally);
        is_enough = longs_go_on(scene, longs, &tally);
    }
    bool holds = is_enough && tally.errors == 0 && tally.passes_max <= scene->passes_max;
    printf("%s %s: in %llu ms, %u + %u + %u long and %u short transactions, %u errors; a short one "
           "waited for up to %u long ones (at most %u) and %llu ms\n",
           holds ? "ok" : "FAILED", scene->name, (unsigned long long)tally.now_ms, tally.commits[0],
           tally.commits[1], tally.commits[2], tally.short_count, tally.errors, tally.passes_max,
           scene->passes_max, (unsigned long long)tally.wait_max_ms);
    fflush(stdout);
    return holds;
}

size_t cost_fairness_check(void)
{
    size_t failures = 0;
    for (size_t i = 0; i < sizeof(scenes) / sizeof(scenes[0]); i += test_is_long() ? 1 : 3) {
        int status;
        pid_t child = fork(); /* A process has one cluster. */
        TORC_ASSERT(child >= 0);
        if (child == 0)
            _exit(!is_fair(&scenes[i]));
        failures += waitpid(child, &status, 0) != child || status != 0;
    }
    return failures;
}
