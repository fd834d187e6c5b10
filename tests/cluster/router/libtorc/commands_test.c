/*
 * Tests the commands of libtorc with a real cluster: what router/torc.h promises beyond a router's replies.
 *
 *   commands_test JOBS_EXAMPLE
 */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/router/libtorc/shared.h"

enum { WAITERS = 300, WORKERS = 3, JOBS_MAX = 200000, MEMBERS = 60000 };

static struct cluster cluster;
static struct seeds seeds;

/* Checks the status, and the beginning of the value as RESP3. Frees the reply. */
static void expect(struct torc_reply *reply, enum torc_status status, const char *resp)
{
    struct base_builder got = base_builder_empty(base_allocator_system());
    shared_resp(torc_reply_value(reply), &got);
    if (torc_reply_status(reply) != status || got.size < strlen(resp) ||
        memcmp(got.data, resp, strlen(resp)) != 0)
        cluster_fail("wanted %s %s, got %s %.*s", torc_status_name(status), resp,
                     torc_status_name(torc_reply_status(reply)), (int)got.size,
                     (const char *)got.data);
    CLUSTER_CHECK(torc_reply_outcome(reply) ==
                  (status == TORC_OK ? TORC_HAPPENED : TORC_DID_NOT_HAPPEN));
    base_builder_fini(&got);
    torc_reply_free(reply);
}

static void example_runs(const char *path)
{
    char output[1024];
    const char *argv[] = {path, seeds.cluster, seeds.list[0], seeds.list[1], seeds.list[2], NULL};
    CLUSTER_CHECK(cluster_program(output, sizeof(output), argv) == 0);
    CLUSTER_CHECK(
        strcmp(output, "job:1: task=mail to=alice\njob:2: task=mail to=bob\nno more jobs\n") == 0);
}

/* ---- Single calls ---- */

static void commands_and_requests_share_keys(struct torc *torc)
{
    const struct torc_command_options other = {.struct_size = sizeof(other), .database = 200};
    const struct torc_bytes key = torc_bytes("a\0\r\n", 4), set[] = {torc_text("set"), key, key};
    expect(torc_command(torc, (struct torc_words){set, 3}, NULL), TORC_OK, "+OK");
    struct torc_reply *reply = torc_get(torc, key, NULL);
    CLUSTER_CHECK(torc_reply_status(reply) == TORC_OK &&
                  torc_reply_result(reply, 0)->bytes.size == 4);
    torc_reply_free(reply);
    expect(shared_run(torc, "HSET h f 1", &other), TORC_OK, ":1");
    expect(shared_run(torc, "HGETALL h", NULL), TORC_OK, "%0");
    expect(shared_run(torc, "INCR h", &other), TORC_INVALID, "-WRONGTYPE");
    expect(shared_run(torc, "EVAL 1 0", NULL), TORC_UNSUPPORTED,
           "-ERR libtorc does not run 'eval'");
}

static void a_watch_guards_an_exec(struct torc *torc)
{
    struct shared_line lines[2];
    const struct torc_words both[] = {shared_words("SADD left x", &lines[0]),
                                      shared_words("INCR right", &lines[1])};
    struct torc_command_options options = {.struct_size = sizeof(options)};
    struct torc_reply *watch = shared_run(torc, "WATCH left absent", NULL);
    struct torc_reply *copy = torc_reply_copy(watch);
    torc_reply_free(watch);
    options.watch = copy;
    expect(torc_exec(torc, both, 2, &options), TORC_OK, "*2\r\n:1\r\n:1\r\n");
    expect(torc_exec(torc, both, 2, &options), TORC_CONDITION, "-");
    expect(torc_exec(torc, both, 2, NULL), TORC_OK, "*2\r\n:0\r\n:2\r\n");
    expect(torc_exec(torc, NULL, 0, NULL), TORC_OK, "*0");
    torc_reply_free(copy);
}

/* The union runs in slices, and its commit in parts. The handle's limits count calls, and not keys. */
static void large_commands_have_limits(void)
{
    static struct torc_bytes words[2 + 2 * MEMBERS];
    static char names[MEMBERS][8];
    struct torc *torc = shared_open(
        &seeds, (struct torc_options){.inflight_max = 1, .inflight_size_max = 16 << 20});
    words[0] = torc_text("ZADD");
    words[1] = torc_text("large");
    for (size_t i = 0; i < MEMBERS; i++) {
        snprintf(names[i], sizeof(names[i]), "%zu", i);
        words[2 + 2 * i] = words[3 + 2 * i] = torc_text(names[i]);
    }
    expect(torc_command(torc, (struct torc_words){words, 2 + 2 * MEMBERS}, NULL), TORC_OK,
           ":60000");
    expect(shared_run(torc, "ZUNIONSTORE union 2 large large", NULL), TORC_OK, ":60000");
    expect(shared_run(torc, "ZRANDMEMBER union -400000", NULL), TORC_TOO_LARGE,
           "-ERR the reply is larger");
    words[0] = torc_text("MSET");
    expect(torc_command(torc, (struct torc_words){words, 1 + 2 * 5000}, NULL), TORC_OK, "+OK");
    expect(shared_run(torc, "FLUSHALL", NULL), TORC_OK, "+OK");
    torc_close(torc);
}

/* ---- Blocking ---- */

struct ends {
    atomic_uint elements, closed;
};

static void on_popped(void *context, const struct torc_reply *reply)
{
    struct ends *ends = context;
    if (torc_reply_status(reply) == TORC_OK) {
        CLUSTER_CHECK(torc_reply_value(reply)->count == 2);
        ends->elements++;
    } else {
        CLUSTER_CHECK(torc_reply_status(reply) == TORC_CLOSED &&
                      torc_reply_outcome(reply) == TORC_DID_NOT_HAPPEN);
        ends->closed++;
    }
}

static void pops_submit(struct torc *torc, const char *text, uint64_t tag, struct ends *ends)
{
    struct shared_line line;
    const struct torc_command_options options = {.struct_size = sizeof(options), .tag = tag};
    for (size_t i = 0; i < WAITERS; i++)
        CLUSTER_CHECK(torc_command_submit(torc, shared_words(text, &line), &options, on_popped,
                                          ends) == TORC_OK);
}

static bool all_have_ended(void *context)
{
    const struct ends *ends = context;
    return ends->elements + ends->closed == WAITERS;
}

static void pops_hold_up_nobody(struct torc *torc)
{
    static struct ends first, second;
    pops_submit(torc, "BLPOP idle 0", 1, &first);
    pops_submit(torc, "BLPOP idle 0", 2, &second);
    expect(shared_run(torc, "LLEN idle", NULL), TORC_OK, ":0");
    torc_unblock(torc, 1);
    cluster_wait(all_have_ended, &first, SHARED_WAIT_MS, "the pops with the tag end");
    CLUSTER_CHECK(first.closed == WAITERS && second.closed == 0);
    for (size_t i = 0; i < WAITERS; i += 10)
        expect(shared_run(torc, "RPUSH idle 0 1 2 3 4 5 6 7 8 9", NULL), TORC_OK, ":");
    cluster_wait(all_have_ended, &second, SHARED_WAIT_MS, "the other pops get their elements");
    CLUSTER_CHECK(second.elements == WAITERS);
}

/* Each element is in the list or in a reply, whenever the handle is closed. */
static void closing_loses_no_element(struct torc *torc)
{
    for (unsigned round = 0; round < 6; round++) {
        struct ends ends = {0};
        struct torc *worker =
            shared_open(&seeds, (struct torc_options){.completion = TORC_COMPLETE_BY_DISPATCH});
        expect(shared_run(worker, "DEL queue", NULL), TORC_OK, ":");
        pops_submit(worker, "BLPOP queue 0", 0, &ends);
        for (unsigned i = 0; i < round; i++)
            expect(shared_run(torc, "RPUSH queue 0 1 2 3 4 5 6 7 8 9", NULL), TORC_OK, ":");
        torc_close(worker);
        struct torc_reply *left = shared_run(torc, "LLEN queue", NULL);
        CLUSTER_CHECK(all_have_ended(&ends) &&
                      ends.elements + torc_reply_value(left)->integer == 10 * round);
        torc_reply_free(left);
    }
}

/* ---- Notifications ---- */

static void requests_make(struct torc *torc)
{
    const struct torc_bytes a = torc_text("a"), b = torc_text("b"), one = torc_text("1");
    const struct torc_write later = {sizeof(later), .expiry = TORC_EXPIRY_RELATIVE,
                                     .expiry_ms = 9000000},
                            past = {sizeof(past), .expiry = TORC_EXPIRY_ABSOLUTE, .expiry_ms = 1},
                            keep = {sizeof(keep), .expiry = TORC_EXPIRY_KEEP,
                                    .flags = TORC_RETURN_OLD},
                            absent = {sizeof(absent), .condition = TORC_IF_ABSENT};
    struct torc_request *request = torc_request_new();
    torc_request_put(request, a, one, &later);
    torc_request_put(request, a, one, &keep);
    torc_request_put(request, a, one, &absent);
    torc_request_persist(request, a, NULL);
    torc_request_persist(request, a, NULL);
    torc_request_add(request, b, 7);
    torc_request_add_decimal(request, b, torc_text("0.5"));
    torc_request_add(request, b, 1);
    torc_request_get(request, b);
    torc_request_append(request, a, one);
    torc_request_set_range(request, a, 1, torc_text(""));
    torc_request_set_range(request, a, 1, one);
    torc_request_expire(request, a, &later);
    torc_request_expire(request, a, &past);
    torc_request_put(request, a, one, &past);
    torc_request_set_bit(request, a, 3, 1);
    torc_request_put(request, a, one, &past);
    torc_request_delete(request, b, NULL);
    torc_request_delete(request, b, NULL);
    struct torc_reply *reply = torc_call(torc, request, NULL);
    CLUSTER_CHECK(torc_reply_count(reply) == 19 && torc_reply_result(reply, 5)->number == 7);
    CLUSTER_CHECK(torc_reply_result(reply, 2)->status == TORC_CONDITION &&
                  torc_reply_result(reply, 8)->bytes.size == 3);
    torc_reply_free(reply);
    torc_request_check(request, torc_text("end"), &absent);
    torc_request_put(request, a, one, &later);
    reply = torc_call(torc, request, NULL);
    CLUSTER_CHECK(torc_reply_status(reply) == TORC_CONDITION &&
                  torc_reply_failed_check(reply) == 19);
    torc_reply_free(reply);
    torc_request_free(request);
    torc_reply_free(torc_append(torc, torc_text("end"), one, NULL));
}

static void requests_notify_as_a_router(struct torc *torc)
{
    static const char *const same[] = {"SET a 1 PX 9000000",
                                       "SET a 1 KEEPTTL GET",
                                       "SET a 1 NX",
                                       "PERSIST a",
                                       "PERSIST a",
                                       "INCRBY b 7",
                                       "INCRBYFLOAT b 0.5",
                                       "INCR b",
                                       "GET b",
                                       "APPEND a 1",
                                       "SETRANGE a 1 \"\"",
                                       "SETRANGE a 1 1",
                                       "PEXPIRE a 9000000",
                                       "PEXPIREAT a 1",
                                       "SET a 1 PXAT 1",
                                       "SETBIT a 3 1",
                                       "SET a 1 PXAT 1",
                                       "DEL b",
                                       "DEL b",
                                       "APPEND end 1"};
    static struct redis_peer listener, router;
    struct base_builder wanted = base_builder_empty(base_allocator_system()), got = wanted;
    shared_listen(&cluster, &listener, torc);
    requests_make(torc);
    shared_heard(&listener, &got);
    redis_dial(&router, cluster.port);
    for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++)
        (void)shared_ask(&router, same[i]);
    shared_heard(&listener, &wanted);
    if (!base_bytes_equal(base_builder_bytes(&wanted), base_builder_bytes(&got)))
        cluster_fail("the router: %.*s\nlibtorc: %.*s", (int)wanted.size, (const char *)wanted.data,
                     (int)got.size, (const char *)got.data);
    base_builder_fini(&wanted);
    base_builder_fini(&got);
    (void)shared_ask(&router, "CONFIG SET notify-keyspace-events \"\"");
}

static void a_handle_is_no_router(void)
{
    json_t *status = cluster_status(&cluster);
    CLUSTER_CHECK(json_is_array(json_object_get(status, "routers")));
    CLUSTER_CHECK(json_array_size(json_object_get(status, "routers")) <= 1);
    json_decref(status);
}

/* ---- Killed leaders ---- */

static struct {
    struct torc *torc;
    atomic_bool stops;
    atomic_uint added, taken, unknown_takes;
    enum torc_outcome adds[JOBS_MAX];
    atomic_uchar takes[JOBS_MAX];
} jobs;

static void *produce(void *unused)
{
    for (unsigned i = 0; i < JOBS_MAX && !jobs.stops; jobs.added = ++i) {
        char push[32];
        struct shared_line lines[2];
        snprintf(push, sizeof(push), "LPUSH jobs%u %u", i % 4, i);
        const struct torc_words both[] = {shared_words(push, &lines[0]),
                                          shared_words("HINCRBY counts jobs 1", &lines[1])};
        struct torc_reply *reply = torc_exec(jobs.torc, both, 2, NULL);
        jobs.adds[i] = torc_reply_outcome(reply);
        torc_reply_free(reply);
    }
    return unused;
}

/* Works until the lists are empty after torc_unblock_all. */
static void *work(void *unused)
{
    for (enum torc_status status = TORC_OK; status != TORC_CLOSED;) {
        struct torc_reply *reply = shared_run(jobs.torc, "BRPOP jobs0 jobs1 jobs2 jobs3 0", NULL);
        status = torc_reply_status(reply);
        if (status == TORC_OK)
            jobs.takes[strtoul(torc_reply_value(reply)->items[1].bytes.data, NULL, 10)]++;
        jobs.taken += status == TORC_OK;
        jobs.unknown_takes += torc_reply_outcome(reply) == TORC_OUTCOME_UNKNOWN;
        torc_reply_free(reply);
    }
    return unused;
}

static bool has_taken(void *count)
{
    return jobs.taken >= *(const unsigned *)count;
}

static void leaders_kill(void)
{
    for (uint32_t group = 1; group <= 3; group++) {
        char id[16];
        snprintf(id, sizeof(id), "s%u", cluster_wait_leader(&cluster, group));
        cluster_signal(&cluster, id, SIGKILL);
        cluster_wait(has_taken, &(unsigned){jobs.taken + 30}, SHARED_WAIT_MS, "the workers go on");
        cluster_restart(&cluster, id);
    }
}

static void no_job_is_lost_or_repeated(struct torc *torc)
{
    pthread_t producer, workers[WORKERS];
    unsigned lost = 0, unknown_adds = 0, added = 0;
    jobs.torc = torc;
    CLUSTER_CHECK(pthread_create(&producer, NULL, produce, NULL) == 0);
    for (size_t i = 0; i < WORKERS; i++)
        CLUSTER_CHECK(pthread_create(&workers[i], NULL, work, NULL) == 0);
    leaders_kill();
    jobs.stops = true;
    pthread_join(producer, NULL);
    torc_unblock_all(torc);
    for (size_t i = 0; i < WORKERS; i++)
        pthread_join(workers[i], NULL);
    work(NULL); /* A worker may have been released before it saw the last jobs. */
    for (unsigned i = 0; i < jobs.added; i++) {
        CLUSTER_CHECK(jobs.takes[i] <= (jobs.adds[i] != TORC_DID_NOT_HAPPEN));
        lost += jobs.adds[i] == TORC_HAPPENED && jobs.takes[i] == 0;
        added += jobs.adds[i] == TORC_HAPPENED;
        unknown_adds += jobs.adds[i] == TORC_OUTCOME_UNKNOWN;
    }
    struct torc_reply *reply = shared_run(torc, "HINCRBY counts jobs 0", NULL);
    int64_t counted = torc_reply_value(reply)->integer;
    torc_reply_free(reply);
    printf("%u jobs added, %u taken, %u lost; unknown: %u adds, %u takes\n", added, jobs.taken,
           lost, unknown_adds, jobs.unknown_takes);
    CLUSTER_CHECK(lost <= jobs.unknown_takes && counted >= added &&
                  counted <= added + unknown_adds);
}

static bool has_map(void *torc)
{
    struct torc_reply *reply = shared_run(torc, "INCR late", NULL);
    bool is_done = torc_reply_status(reply) == TORC_OK;
    torc_reply_free(reply);
    return is_done;
}

/* Without a majority a read has no answer. A write may have reached the leader. */
static void timeouts_have_outcomes(void)
{
    struct torc *torc = shared_open(&seeds, (struct torc_options){.timeout_ms = 1000});
    cluster_wait(has_map, torc, SHARED_WAIT_MS, "the handle works");
    cluster_signal(&cluster, "s1", SIGKILL);
    cluster_signal(&cluster, "s2", SIGKILL);
    struct torc_reply *reply = shared_run(torc, "INCR late", NULL);
    if (torc_reply_outcome(reply) == TORC_OUTCOME_UNKNOWN) {
        CLUSTER_CHECK(torc_reply_status(reply) == TORC_UNKNOWN);
        torc_reply_free(reply);
    } else {
        expect(reply, TORC_TIMEOUT, "-");
    }
    expect(shared_run(torc, "LRANGE late 0 -1", NULL), TORC_TIMEOUT, "-");
    torc_close(torc);
}

int main(int argc, char **argv)
{
    CLUSTER_CHECK(argc == 2);
    cluster_start(&cluster,
                  &(struct cluster_options){.nodes = 3, .sets = {"request_timeout_ms=45000"}});
    seeds_find(&cluster, &seeds);
    example_runs(argv[1]);
    struct torc *torc = shared_open(&seeds, (struct torc_options){0});
    commands_and_requests_share_keys(torc);
    a_watch_guards_an_exec(torc);
    large_commands_have_limits();
    pops_hold_up_nobody(torc);
    closing_loses_no_element(torc);
    requests_notify_as_a_router(torc);
    a_handle_is_no_router();
    no_job_is_lost_or_repeated(torc);
    torc_close(torc);
    timeouts_have_outcomes();
    cluster_stop(&cluster);
    return 0;
}
