#include "benchmarks/load/relay.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "benchmarks/load/load.h"

enum { DELAY_US = 20000, CHUNK_SIZE = 1 << 16 };

static int server;
static uint16_t relay_port;
static pid_t relay;

static int listen_on_loopback(uint16_t *ret_port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert_eq(bind(listener, (struct sockaddr *)&address, size), 0);
    cr_assert_eq(listen(listener, 4), 0);
    cr_assert_eq(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    *ret_port = ntohs(address.sin_port);
    return listener;
}

static void start(void)
{
    struct relay_route route = {.listener = listen_on_loopback(&relay_port)};
    server = listen_on_loopback(&route.target_port);
    relay = fork();
    cr_assert_geq(relay, 0);
    if (relay == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        relay_run(&route, 1, DELAY_US);
    }
}

static void stop(void)
{
    kill(relay, SIGKILL);
    waitpid(relay, NULL, 0);
}

TestSuite(relay, .init = start, .fini = stop);

static void assert_late(int from, int to)
{
    char bytes[8];
    uint64_t began_ns = load_now_ns();
    cr_assert_eq(write(from, "words", 5), 5);
    cr_assert_eq(read(to, bytes, sizeof(bytes)), 5);
    cr_assert_geq(load_now_ns() - began_ns, DELAY_US * 1000);
    cr_assert_arr_eq(bytes, "words", 5);
}

/* Each direction ends by itself, so a reply can follow the end of the requests. */
Test(relay, delays_both_directions_and_passes_their_ends_on)
{
    char byte;
    int caller = load_connect(relay_port), called = accept(server, NULL, NULL);
    assert_late(caller, called);
    shutdown(caller, SHUT_WR);
    cr_assert_eq(read(called, &byte, 1), 0);
    assert_late(called, caller);
    close(called);
    cr_assert_eq(read(caller, &byte, 1), 0);
}

/* More bytes are sent than the sockets take. Another connection passes them, and then all arrive in order. */
Test(relay, a_peer_that_does_not_read_holds_up_only_itself)
{
    static uint8_t sent[CHUNK_SIZE], got[CHUNK_SIZE];
    const int chunks = RELAY_HELD_MAX / 4 / CHUNK_SIZE;
    int caller = load_connect(relay_port), called = accept(server, NULL, NULL);
    struct base_prng prng = base_prng_seeded(1), again = prng;
    for (int i = 0; i < chunks; i++) {
        data_noise_write(sent, sizeof(sent), &prng);
        cr_assert_eq(write(caller, sent, sizeof(sent)), sizeof(sent));
    }
    close(caller);
    int other = load_connect(relay_port);
    assert_late(other, accept(server, NULL, NULL));
    for (int i = 0; i < chunks; i++) {
        data_noise_write(sent, sizeof(sent), &again);
        cr_assert_eq(recv(called, got, sizeof(got), MSG_WAITALL), sizeof(got));
        cr_assert(
            base_bytes_equal(base_bytes_of(got, sizeof(got)), base_bytes_of(sent, sizeof(sent))));
    }
    cr_assert_eq(read(called, got, 1), 0);
}
