/*
 * benchmarks/load/load -- a closed loop of clients against a server on loopback, in one thread.
 *
 * A client sends `pipeline` requests and waits for all replies before it sends the next ones. The
 * summary records the time of each such round. A back end encodes the requests, writes them to
 * sockets that the loop watches, and calls load_answered for each reply.
 *
 * With a fixed rate, rounds are due at even intervals, and any idle client takes the next one. The time of a
 * round counts from when it was due. So a pause of the server also shows in the rounds that it has put off.
 *
 * An overloaded server may never catch up. So with `overload` the clock alone decides when the loop reports and ends.
 * Each reply then counts when it arrives, and the summary also has the rounds that failed or are not over at the end.
 */
#ifndef TORC_BENCHMARKS_LOAD_LOAD_H
#define TORC_BENCHMARKS_LOAD_LOAD_H

#include <signal.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/prng.h"
#include "benchmarks/load/data.h"
#include "benchmarks/load/summary.h"

enum {
    LOAD_PORTS_MAX = 16,
    LOAD_CLIENTS_MAX = 4096,
    LOAD_PIPELINE_MAX = 64,
    LOAD_BUFFER_SIZE = 256 * 1024, /* Size of each of the two buffers of a connection. */
};

#define LOAD_RESP_WAIT "*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$4\r\n1000\r\n"

enum load_mode {
    LOAD_MODE_SET,
    LOAD_MODE_GET,
    LOAD_MODE_MIX,
    LOAD_MODE_FILL,
    /* Only for etcd. The other servers get such transactions from `commands`. */
    LOAD_MODE_MGET,
    LOAD_MODE_WATCH,
};
enum load_op { LOAD_SET, LOAD_GET, LOAD_WAIT };

struct load;

struct load_options {
    const struct load_backend *backend;
    uint16_t ports[LOAD_PORTS_MAX];
    unsigned port_count;
    const char *cluster;           /* For libtorc: id of the cluster. */
    const char *commands, *owners; /* For load_commands. */
    const char *first;             /* For RESP: a command with which each connection begins. */
    enum load_mode mode;
    unsigned writes_percent; /* For LOAD_MODE_MIX. */
    /* Send WAIT 1 after the SETs of a round. They count as errors unless it returns 1 or more. */
    bool wait;
    /* Each SET waits for a GET of its key, and both count as one operation. Needs a pipeline of 1. */
    bool reads_first;
    unsigned clients, pipeline, connections, duration_ms;
    unsigned rate; /* Rounds per second, of all clients together. 0: as many as they can. */
    size_t value_size;
    uint64_t key_count, seed;
    enum data_distribution distribution;
    bool overload;
    bool noise; /* Every byte of a value is random, so no reader can check it. */
    int cpu;    /* Run only on this CPU. -1: on any. */
    /* Call `report` every so many seconds and start the counts again. 0: never. */
    unsigned report_seconds;
    void (*report)(const struct load *load);
};

struct load_request {
    struct load_client *client;
    enum load_op op;
    uint8_t key[DATA_KEY_SIZE];
    /* For a request that takes several round trips. 0 in the first. Then load_commands has the offset of the next
     * commands in their text, and load_etcd the revision that it has read. */
    uint64_t progress;
};

struct load_client {
    struct load_connection *connection;
    unsigned request_count, answered, bad;
    bool wait_bad;    /* WAIT returned less than 1. */
    bool set_follows; /* The GET of `reads_first` is under way. */
    uint64_t began_ns;
    struct load_client *next_idle;
    struct load_request requests[LOAD_PIPELINE_MAX + 1];
};

struct load_connection {
    int fd;
    unsigned port_index; /* Index in options.ports. */
    uint8_t *in, *out;
    size_t in_size, out_size;
    void *own;                  /* Owned by the back end. */
    struct load_client *client; /* The client, if the connection belongs to only one. */
};

struct load {
    struct load_options options;
    struct data_choice choice;
    struct base_prng prng;
    struct load_client *clients;
    struct load_connection *connections;
    /* Index of the port whose server owns each key. NULL: any server takes any key. */
    uint8_t *key_ports;
    /* For LOAD_MODE_FILL: the next key to check, per port. Without key_ports only the first
     * counts. */
    uint64_t filled[LOAD_PORTS_MAX];
    uint64_t begin_ns; /* Start of the current measurement. */
    uint64_t end_ns, ended_ns;
    uint64_t done, errors;
    /* With `overload`: when the last good reply came, and the longest time without one. A gap counts with its whole
     * length so far, also if it began before the current measurement. */
    uint64_t done_ns, gap_max_ns;
    uint64_t unknown;                 /* Errors that begin with UNKNOWN. */
    volatile sig_atomic_t is_stopped; /* Ends a run with `overload` early. */
    unsigned live;                    /* Clients that wait for replies. */
    /* With a fixed rate: when the first round was due, the rounds so far, and a queue of the idle clients. */
    uint64_t first_due_ns, rounds;
    struct load_client *first_idle, *last_idle;
    struct summary summary;
};

struct load_backend {
    const char *name;
    bool one_client_each; /* Each connection belongs to one client. */
    /* Opens the connections. Sets their fd, and key_ports if needed. */
    void (*open)(struct load *load);
    /* Sends all of client->requests. */
    void (*send)(struct load *load, struct load_client *client);
    /* Reads and handles what the connection received. */
    void (*receive)(struct load *load, struct load_connection *connection);
    void (*close)(struct load *load);
};

extern const struct load_backend load_resp, load_resp_cluster, load_etcd, load_torc;
extern const struct load_backend load_commands, load_commands_cluster;

/* Runs until all clients have finished. */
void load_run(struct load *load);
/* Records the reply to a request. After the last reply of a round, the client begins the next
 * round. */
void load_answered(struct load *load, struct load_request *request, bool good);
/* Creates the value that a request writes. `value` must have room for value_size bytes. */
void load_value_write(struct load *load, const struct load_request *request, uint8_t *value);
bool load_value_good(const struct load *load, const struct load_request *request,
                     struct base_bytes value);

/* ---- For back ends that use sockets ---- */

/* Connects to a port on loopback. Ends the program on failure. */
int load_connect(uint16_t port);
/* Opens all connections, spread over the given ports, and allocates their buffers. */
void load_connect_all(struct load *load, const unsigned *port_indices, unsigned count);
void load_disconnect_all(struct load *load);
/* Appends to the output buffer. load_flush sends it. */
void load_append(struct load_connection *connection, const void *data, size_t size);
void load_flush(struct load_connection *connection);
/* Reads more bytes into the input buffer. */
void load_receive(struct load_connection *connection);
/* Removes the first `used` bytes from the input buffer. */
void load_consume(struct load_connection *connection, size_t used);

/* Prints an error and ends the program. A load that differs from the requested one would give wrong
 * figures. */
__attribute__((noreturn, format(printf, 1, 2))) void load_fail(const char *format, ...);
uint64_t load_now_ns(void);

#endif /* TORC_BENCHMARKS_LOAD_LOAD_H */
