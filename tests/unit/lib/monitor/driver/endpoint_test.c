#include "lib/monitor/driver/endpoint.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/net/tcp.h"
#include "tests/unit/lib/http/client.h"

static uv_loop_t loop;
static struct net *net;
static struct net_tcp_listener place; /* A port that was free. */
static struct monitor_endpoint_config config;
static struct monitor_endpoint *endpoint;
static const char *trouble;
static unsigned page_count;

static const char *why_not_ready(void *context)
{
    (void)context;
    return trouble;
}

static void write_metrics(void *context, struct monitor_page *page)
{
    (void)context;
    monitor_page_add(page, MONITOR_clients, ++page_count);
}

static void prepare(void)
{
    const struct net_config nowhere = {.queue_max = 1, .message_size_max = 1024};
    char text[NET_TEXT_SIZE];
    uv_loop_init(&loop);
    cr_assert_eq(net_open(&loop, &nowhere, &(struct net_callbacks){0}, text, &net), TORC_OK);
    cr_assert_eq(net_tcp_listen("127.0.0.1:*", 1, text, &place), TORC_OK);
    config = (struct monitor_endpoint_config){.listen = place.address,
                                              .router = "r\"1",
                                              .net = net,
                                              .why_not_ready = why_not_ready,
                                              .write_metrics = write_metrics};
}

static void start(void)
{
    prepare();
    close(place.fd);
    cr_assert(monitor_endpoint_open(&loop, &config, &endpoint));
}

static void on_closed(void *context)
{
    (void)context;
    net = NULL;
}

static void stop(void)
{
    monitor_endpoint_close(endpoint);
    net_close(net, on_closed, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert(net == NULL && uv_loop_close(&loop) == 0);
}

static int ask(const char *path)
{
    char request[64];
    snprintf(request, sizeof(request), "GET %s HTTP/1.1\r\nHost: a\r\n\r\n", path);
    return client_open(place.address, request);
}

static void expect(int fd, const char *status, const char *part)
{
    const char *got = client_finish(&loop, fd);
    cr_assert(strncmp(got + strlen("HTTP/1.1 "), status, 3) == 0 && strstr(got, part) != NULL, "%s",
              got);
}

Test(endpoint, a_process_that_is_not_ready_is_healthy)
{
    start();
    trouble = "it waits";
    expect(ask("/healthz"), "200", "\r\n\r\nok\n");
    expect(ask("/readyz"), "503", "\r\n\r\nnot ready: it waits\n");
    expect(ask("/metrics"), "200", "\ntorc_ready 0\n");
    trouble = NULL;
    expect(ask("/readyz"), "200", "\r\n\r\nok\n");
    expect(ask("/metrics"), "200", "\ntorc_ready 1\n");
    expect(ask("/metrics"), "200", "{program=\"router\",id=\"r\\\"1\",");
    expect(ask("/metric"), "404", "/metrics, /healthz and /readyz");
    stop();
}

Test(endpoint, only_scrapes_at_the_same_moment_share_a_page)
{
    start();
    int first = ask("/metrics"), second = ask("/metrics");
    expect(first, "200", "\ntorc_clients 1\n");
    expect(second, "200", "\ntorc_clients 1\n");
    expect(ask("/metrics"), "200", "\ntorc_clients 2\n");
    stop();
}

Test(endpoint, a_busy_port_fails_and_an_empty_setting_does_not)
{
    prepare();
    cr_assert_not(monitor_endpoint_open(&loop, &config, &endpoint));
    config.listen = "";
    cr_assert(monitor_endpoint_open(&loop, &config, &endpoint));
    cr_assert_str_empty(monitor_endpoint_address(endpoint));
    close(place.fd);
    stop();
}

/* The wildcard address cannot be bound beside the local one, so it takes that one's place. */
Test(endpoint, publishing_keeps_the_port_of_http_listen)
{
    prepare();
    close(place.fd);
    config.public_address = config.own_address = "tcp://*:7401";
    config.advertised = "tcp://[fd00::7]:7401";
    cr_assert(monitor_endpoint_open(&loop, &config, &endpoint));
    cr_assert_str_empty(monitor_endpoint_publish(endpoint, true));
    cr_assert_str_eq(monitor_endpoint_address(endpoint) + strlen("0.0.0.0"),
                     strchr(place.address, ':'));
    char target[64];
    snprintf(target, sizeof(target), "[fd00::7]%s", strchr(place.address, ':'));
    cr_assert_str_eq(monitor_endpoint_target(endpoint), target);
    expect(ask("/healthz"), "200", "ok");
    cr_assert_str_empty(monitor_endpoint_publish(endpoint, false));
    cr_assert_str_eq(monitor_endpoint_target(endpoint), place.address);
    cr_assert_str_eq(monitor_endpoint_address(endpoint), place.address);
    expect(ask("/healthz"), "200", "ok");
    stop();
}

Test(endpoint, routers_that_share_a_port_publish_on_different_ones)
{
    char own[NET_TCP_ADDRESS_SIZE];
    prepare(); /* The port of `place` stands for that of the first router. */
    snprintf(own, sizeof(own), "127.0.0.1:%lu",
             strtoul(strchr(place.address, ':') + 1, NULL, 10) - 2000);
    config.listen = "";
    config.public_address = config.own_address = own;
    cr_assert(monitor_endpoint_open(&loop, &config, &endpoint));
    cr_assert_str_not_empty(monitor_endpoint_publish(endpoint, true));
    monitor_endpoint_close(endpoint);
    config.shares_port = true;
    cr_assert(monitor_endpoint_open(&loop, &config, &endpoint));
    cr_assert_str_empty(monitor_endpoint_publish(endpoint, true));
    cr_assert_str_neq(monitor_endpoint_address(endpoint), place.address);
    close(place.fd);
    stop();
}
