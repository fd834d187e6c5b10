/*
 * A client that sends commands and reads no replies. tests/cluster/router/pipelines:whole_pipeline_test does the
 * same with a real cluster.
 */
#include "router/router.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/counting.h"

enum {
    REPORT_MS = 250, /* The interval of reports. */
    INPUT_MAX = 256 * 1024,
    RECEIVED_MAX = 4 << 20,
};

static const char *const seeds[] = {"tcp://127.0.0.1:1"};
static const struct router_peer peer = {"127.0.0.1:1024", "127.0.0.1:7379"};

static const struct router_config config = {
    .courier = {.cluster = {{7}},
                .client = {1, 2},
                .seeds = seeds,
                .seed_count = 1,
                .request_timeout_ms = 1000,
                .silence_ms = 150,
                .probe_ms = 50,
                .probe_max_ms = 400,
                .resend_ms = 200,
                .inflight_max = 8,
                .inflight_size_max = 1 << 20,
                .message_size_max = 1 << 16},
    .clients_max = 1,
    .client_inflight_max = 4,
    .client_output_pause = 1024,
    .client_output_max = 1 << 20,
    .client_input_max = INPUT_MAX,
    .clients_size_max = 4 << 20,
    .transaction_size_max = 256 << 20,
    .script_memory_max = 256 << 20,
    .databases = 16,
    .script_time_max_ms = 5000,
    .version = "1",
    .run_id = "0",
    .resp_address = "",
};

struct silent_client {
    struct counting counting;
    struct router *router;
    uint32_t client;
    uint64_t now_us;
    bool paused, closed;
    struct base_bytes writing; /* Written bytes that the client has not received. */
    char *received;            /* Bytes that the client has received. */
    size_t received_size;
    unsigned command_count;
};

static void silent_begin(struct silent_client *silent)
{
    *silent = (struct silent_client){.now_us = 1, .received = malloc(RECEIVED_MAX)};
    cr_assert_not_null(silent->received);
    silent->router = router_new(counting_init(&silent->counting), &config, silent->now_us);
    cr_assert_eq(router_connection_opened(silent->router, &peer, &silent->client), TORC_OK);
}

static void silent_end(struct silent_client *silent)
{
    router_free(silent->router);
    counting_fini(&silent->counting);
    free(silent->received);
}

/* Runs a turn like a driver. The client receives nothing. */
static void silent_turn(struct silent_client *silent, uint64_t ms)
{
    silent->now_us += ms * 1000;
    for (bool again = true; again;) {
        struct router_ready ready;
        again = false;
        router_turn(silent->router, silent->now_us, 1);
        router_ready(silent->router, &ready);
        router_check(silent->router);
        for (size_t i = 0; i < ready.action_count; i++) {
            const struct router_action *action = &ready.actions[i];
            if (action->type == ROUTER_WRITE)
                silent->writing = action->bytes;
            silent->closed |= action->type == ROUTER_CLOSE;
            silent->paused =
                action->type == ROUTER_PAUSE || (silent->paused && action->type != ROUTER_RESUME);
        }
        for (size_t i = 0; i < ready.slow_reader_count && !silent->closed; i++)
            again |= router_connection_unread(silent->router, ready.slow_readers[i],
                                              silent->writing.size);
    }
}

/* Sends ECHO with rising numbers, until the client is paused or has sent `most` bytes. */
static void write_until_paused(struct silent_client *silent, size_t most)
{
    for (size_t sent = 0; sent < most && !silent->paused && !silent->closed;) {
        char text[32];
        int size = snprintf(text, sizeof(text), "ECHO %07u\r\n", silent->command_count++);
        router_connection_bytes(silent->router, silent->client, base_bytes_of(text, (size_t)size));
        sent += (size_t)size;
        if (silent->command_count % 100 == 0)
            silent_turn(silent, 0);
    }
    silent_turn(silent, 0);
}

/* The client reads all replies. */
static void read_all(struct silent_client *silent)
{
    while (silent->writing.size > 0 && !silent->closed) {
        cr_assert_leq(silent->received_size + silent->writing.size, (size_t)RECEIVED_MAX);
        memcpy(silent->received + silent->received_size, silent->writing.data,
               silent->writing.size);
        silent->received_size += silent->writing.size;
        silent->writing = base_bytes_of(NULL, 0);
        (void)router_connection_written(silent->router, silent->client);
        for (unsigned i = 0; i < 10 && silent->writing.size == 0 && !silent->closed; i++)
            silent_turn(silent, 0); /* Each turn runs a piece of the backlog. */
    }
}

/* Checks the order of the echoes that the client has received, and returns how many they are. *rest
 * is what follows them. */
static unsigned echoes(const struct silent_client *silent, struct base_bytes *rest)
{
    enum { ECHO_SIZE = 13 }; /* "$7\r\n0000001\r\n" */
    unsigned count = 0;
    size_t at = 0;
    for (; at + ECHO_SIZE <= silent->received_size && silent->received[at] == '$';
         at += ECHO_SIZE) {
        char text[32];
        snprintf(text, sizeof(text), "$7\r\n%07u\r\n", count++);
        cr_assert_eq(memcmp(silent->received + at, text, ECHO_SIZE), 0, "echo %u", count - 1);
    }
    *rest = base_bytes_of(silent->received + at, silent->received_size - at);
    return count;
}

/* The client may have to write everything before it reads. It gets every reply. */
Test(unread_replies, a_client_that_receives_nothing_may_send_more)
{
    static struct silent_client silent;
    struct base_bytes rest;
    silent_begin(&silent);
    write_until_paused(&silent, INPUT_MAX / 2);
    cr_assert(silent.paused);
    for (unsigned i = 0; i < 3; i++)
        silent_turn(&silent, REPORT_MS);
    cr_assert_not(silent.paused);
    write_until_paused(&silent, INPUT_MAX / 2);
    cr_assert_not(silent.paused);
    read_all(&silent);
    cr_assert_eq(echoes(&silent, &rest), silent.command_count);
    cr_assert_eq(rest.size, 0);
    write_until_paused(&silent, 100); /* From here on it is like any other client. */
    read_all(&silent);
    cr_assert_eq(echoes(&silent, &rest), silent.command_count);
    silent_end(&silent);
}

/* The client reads one byte in each interval. */
Test(unread_replies, a_slow_reader_stays_paused)
{
    static struct silent_client silent;
    silent_begin(&silent);
    write_until_paused(&silent, INPUT_MAX);
    for (unsigned i = 0; i < 100; i++) {
        silent_turn(&silent, REPORT_MS);
        cr_assert(silent.paused);
        cr_assert_gt(silent.writing.size, 1);
        silent.writing = base_bytes_of(silent.writing.data + 1, silent.writing.size - 1);
    }
    cr_assert_lt(silent.counting.bytes, (size_t)INPUT_MAX);
    silent_end(&silent);
}

/* The client can still finish writing. Its last reply is an error, which says that the rest was not
 * run. */
Test(unread_replies, past_client_input_max_the_client_gets_an_error)
{
    static struct silent_client silent;
    static const char error[] = "-ERR more than client_input_max bytes";
    struct base_bytes rest;
    silent_begin(&silent);
    for (unsigned i = 0; i < 60; i++) {
        write_until_paused(&silent, 4 * INPUT_MAX);
        silent_turn(&silent, REPORT_MS);
        if (i == 30) /* It has sent client_input_max, and still has time to begin to read. */
            cr_assert(silent.paused);
    }
    cr_assert_not(silent.paused);
    cr_assert_lt(silent.counting.bytes_peak, 5 * (size_t)INPUT_MAX);
    read_all(&silent);
    cr_assert(silent.closed);
    unsigned count = echoes(&silent, &rest);
    cr_assert(count > 0 && count < silent.command_count, "%u of %u", count, silent.command_count);
    cr_assert_gt(rest.size, sizeof(error));
    cr_assert_eq(memcmp(rest.data, error, sizeof(error) - 1), 0);
    silent_end(&silent);
}

/* The client may have to finish writing before it reads. So the router still reads its commands,
 * and drops them. */
Test(unread_replies, a_client_may_send_more_after_quit)
{
    static struct silent_client silent;
    struct base_bytes rest;
    silent_begin(&silent);
    write_until_paused(&silent, 500);
    unsigned echo_count = silent.command_count;
    router_connection_bytes(silent.router, silent.client, base_bytes_text("QUIT\r\n"));
    silent_turn(&silent, 0);
    for (unsigned i = 0; i < 3; i++)
        silent_turn(&silent, REPORT_MS);
    cr_assert_not(silent.paused);
    write_until_paused(&silent, INPUT_MAX);
    cr_assert_not(silent.paused);
    read_all(&silent);
    cr_assert(silent.closed);
    cr_assert_eq(echoes(&silent, &rest), echo_count);
    cr_assert(base_bytes_equal(rest, base_bytes_text("+OK\r\n")));
    silent_end(&silent);
}
