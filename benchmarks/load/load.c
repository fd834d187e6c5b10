#include "benchmarks/load/load.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"

enum { EVENTS_MAX = 256, SILENCE_S_MAX = 30, CLOCK_INTERVAL_NS = 10000000 };

#define NS_PER_S UINT64_C(1000000000)

void load_fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fputs("torc-load: ", stderr);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
    exit(1);
}

uint64_t load_now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

void load_value_write(struct load *load, const struct load_request *request, uint8_t *value)
{
    if (load->options.noise)
        data_noise_write(value, load->options.value_size, &load->prng);
    else
        data_value_write(value, load->options.value_size, request->key, &load->prng);
}

bool load_value_good(const struct load *load, const struct load_request *request,
                     struct base_bytes value)
{
    return data_value_good(value, load->options.value_size, request->key);
}

/* Returns the next key to fill on this port. Returns false when none is left. */
static bool next_key(struct load *load, unsigned port_index, uint64_t *ret_key)
{
    uint64_t *next = &load->filled[load->key_ports == NULL ? 0 : port_index];
    while (*next < load->options.key_count && load->key_ports != NULL &&
           load->key_ports[*next] != port_index)
        (*next)++;
    if (*next >= load->options.key_count)
        return false;
    *ret_key = (*next)++;
    return true;
}

static bool pick_key(struct load *load, unsigned port_index, uint64_t *ret_key)
{
    if (load->options.mode == LOAD_MODE_FILL)
        return next_key(load, port_index, ret_key);
    do
        *ret_key = data_choose_key(&load->choice, &load->prng);
    while (load->key_ports != NULL && load->key_ports[*ret_key] != port_index);
    return true;
}

static enum load_op pick_op(struct load *load)
{
    if (load->options.mode == LOAD_MODE_GET)
        return LOAD_GET;
    if (load->options.mode == LOAD_MODE_MIX &&
        !base_prng_chance(&load->prng, load->options.writes_percent, 100))
        return LOAD_GET;
    return LOAD_SET;
}

static void send_requests(struct load *load, struct load_client *client)
{
    bool sets = false;
    for (unsigned i = 0; i < client->request_count; i++)
        sets = sets || client->requests[i].op == LOAD_SET;
    if (load->options.wait && sets)
        client->requests[client->request_count++] =
            (struct load_request){.client = client, .op = LOAD_WAIT};
    client->answered = 0;
    load->options.backend->send(load, client);
}

static void send_set_after_get(struct load *load, struct load_client *client)
{
    TORC_ASSERT(client->request_count == 1);
    client->set_follows = false;
    client->requests[0].op = LOAD_SET;
    send_requests(load, client);
}

/* Sends the next requests of a client. Returns false if none is left. */
static bool begin_round(struct load *load, struct load_client *client)
{
    const struct load_options *options = &load->options;
    client->request_count = client->answered = client->bad = 0;
    client->wait_bad = false;
    for (unsigned i = 0; i < options->pipeline; i++) {
        struct load_request *request = &client->requests[client->request_count];
        uint64_t key;
        if (!pick_key(load, client->connection->port_index, &key))
            break;
        *request = (struct load_request){.client = client, .op = pick_op(load)};
        data_key_write(request->key, key);
        client->request_count++;
    }
    if (client->request_count == 0)
        return false;
    client->set_follows = options->reads_first && client->requests[0].op == LOAD_SET;
    if (client->set_follows)
        client->requests[0].op = LOAD_GET;
    client->began_ns = load_now_ns();
    send_requests(load, client);
    return true;
}

/* ---- A fixed rate ---- */

static uint64_t next_due_ns(const struct load *load)
{
    uint64_t rate = load->options.rate;
    return load->first_due_ns + load->rounds / rate * NS_PER_S +
           load->rounds % rate * NS_PER_S / rate;
}

static bool has_rounds_left(const struct load *load)
{
    return load->options.rate > 0 && next_due_ns(load) < load->end_ns;
}

static void add_idle(struct load *load, struct load_client *client)
{
    client->next_idle = NULL;
    *(load->first_idle != NULL ? &load->last_idle->next_idle : &load->first_idle) = client;
    load->last_idle = client;
}

/* Returns the nanoseconds until an idle client has to begin the next round. 0: none has to. */
static uint64_t begin_due_rounds(struct load *load)
{
    while (load->first_idle != NULL && has_rounds_left(load)) {
        uint64_t due_ns = next_due_ns(load), now_ns = load_now_ns();
        if (due_ns > now_ns)
            return due_ns - now_ns;
        if (!load->options.overload && now_ns - due_ns > SILENCE_S_MAX * NS_PER_S)
            load_fail("the server is %d s behind the rate", SILENCE_S_MAX);
        struct load_client *client = load->first_idle;
        load->first_idle = client->next_idle;
        load->live += begin_round(load, client);
        load->rounds++;
        client->began_ns = due_ns;
    }
    return 0;
}

/* ---- The loop ---- */

static void count_round(struct load *load, struct load_client *client)
{
    for (unsigned i = 0; client->wait_bad && i < client->request_count; i++)
        client->bad += client->requests[i].op == LOAD_SET;
    unsigned wanted = client->request_count;
    wanted -= client->requests[wanted - 1].op == LOAD_WAIT;
    unsigned bad = client->bad < wanted ? client->bad : wanted;
    load->errors += bad;
    load->done += wanted - bad;
}

static void end_round(struct load *load, struct load_client *client)
{
    uint64_t now_ns = load_now_ns();
    if (!load->options.overload)
        count_round(load, client);
    if (load->options.overload || client->bad == 0)
        summary_add(&load->summary, now_ns - client->began_ns);
    load->ended_ns = now_ns;
    bool over = load->options.mode != LOAD_MODE_FILL && now_ns >= load->end_ns;
    if (load->options.rate > 0)
        add_idle(load, client);
    if (load->options.rate > 0 || over || !begin_round(load, client))
        load->live--;
}

void load_answered(struct load *load, struct load_request *request, bool good)
{
    struct load_client *client = request->client;
    if (!good && request->op == LOAD_WAIT)
        client->wait_bad = true;
    else if (!good)
        client->bad++;
    if (load->options.overload)
        (*(good ? &load->done : &load->errors))++;
    TORC_ASSERT(client->answered < client->request_count);
    if (client->set_follows)
        send_set_after_get(load, client);
    else if (++client->answered == client->request_count)
        end_round(load, client);
}

static void watch_all(struct load *load, int epoll_fd)
{
    for (unsigned i = 0; i < load->options.connections; i++) {
        struct epoll_event event = {.events = EPOLLIN, .data.ptr = &load->connections[i]};
        if (epoll_ctl(epoll_fd, EPOLL_CTL_ADD, load->connections[i].fd, &event) != 0)
            load_fail("epoll_ctl: %s", strerror(errno));
    }
}

static void measure_gap(struct load *load, bool has_good_reply)
{
    if (load->ended_ns - load->done_ns > load->gap_max_ns)
        load->gap_max_ns = load->ended_ns - load->done_ns;
    if (has_good_reply)
        load->done_ns = load->ended_ns;
}

static void turn(struct load *load, int epoll_fd)
{
    struct epoll_event events[EVENTS_MAX];
    uint64_t done_before = load->done;
    uint64_t wait_ns = begin_due_rounds(load);
    if (load->options.overload && (wait_ns == 0 || wait_ns > CLOCK_INTERVAL_NS))
        wait_ns = CLOCK_INTERVAL_NS;
    const struct timespec wait = {(time_t)(wait_ns / NS_PER_S), (long)(wait_ns % NS_PER_S)};
    int count = wait_ns > 0 ? epoll_pwait2(epoll_fd, events, EVENTS_MAX, &wait, NULL)
                            : epoll_wait(epoll_fd, events, EVENTS_MAX, SILENCE_S_MAX * 1000);
    if (count < 0 && errno != EINTR)
        load_fail("epoll_wait: %s", strerror(errno));
    if (count == 0 && wait_ns == 0)
        load_fail("no reply for %d s", SILENCE_S_MAX);
    for (int i = 0; i < count; i++)
        load->options.backend->receive(load, events[i].data.ptr);
    if (!load->options.overload)
        return;
    load->ended_ns = load_now_ns();
    measure_gap(load, load->done > done_before);
}

static bool is_over(const struct load *load)
{
    if (load->options.overload && (load->ended_ns >= load->end_ns || load->is_stopped))
        return true;
    return load->live == 0 && !has_rounds_left(load);
}

/* These rounds count with their time so far. Otherwise a server that answers nothing would have no latency. */
static void add_unfinished_rounds(struct load *load)
{
    for (unsigned i = 0; i < load->options.clients; i++) {
        const struct load_client *client = &load->clients[i];
        if (client->answered < client->request_count)
            summary_add(&load->summary, load_now_ns() - client->began_ns);
    }
    for (; has_rounds_left(load) && next_due_ns(load) < load->ended_ns; load->rounds++)
        summary_add(&load->summary, load->ended_ns - next_due_ns(load));
}

static void report_when_due(struct load *load)
{
    uint64_t due_ns = load->begin_ns + load->options.report_seconds * UINT64_C(1000000000);
    if (load->options.report_seconds == 0 || load->ended_ns < due_ns || is_over(load))
        return;
    load->options.report(load);
    load->begin_ns = load->ended_ns;
    load->done = load->errors = load->unknown = load->gap_max_ns = 0;
    load->summary = (struct summary){0};
}

void load_run(struct load *load)
{
    const struct load_options *options = &load->options;
    const struct base_allocator *allocator = base_allocator_system();
    size_t clients_size = options->clients * sizeof(*load->clients);
    size_t connections_size = options->connections * sizeof(*load->connections);
    load->clients = base_alloc(allocator, clients_size);
    load->connections = base_alloc(allocator, connections_size);
    memset(load->clients, 0, clients_size);
    memset(load->connections, 0, connections_size);
    load->prng = base_prng_seeded(options->seed);
    data_choice_init(&load->choice, options->key_count, options->distribution, 0.99);
    options->backend->open(load);
    int epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (epoll_fd < 0)
        load_fail("epoll_create1: %s", strerror(errno));
    watch_all(load, epoll_fd);
    load->begin_ns = load->ended_ns = load->done_ns = load->first_due_ns = load_now_ns();
    load->end_ns = load->begin_ns + options->duration_ms * UINT64_C(1000000);
    for (unsigned i = 0; i < options->clients; i++) {
        struct load_client *client = &load->clients[i];
        client->connection = &load->connections[i % options->connections];
        client->connection->client = client;
        if (options->rate > 0)
            add_idle(load, client);
        else
            load->live += begin_round(load, client);
    }
    while (!is_over(load)) {
        turn(load, epoll_fd);
        report_when_due(load);
    }
    add_unfinished_rounds(load);
    options->backend->close(load);
    base_free(allocator, load->connections, connections_size);
    base_free(allocator, load->clients, clients_size);
}
