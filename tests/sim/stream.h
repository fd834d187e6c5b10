/*
 * tests/sim/stream -- a TCP connection between a Redis client and a router. Bytes arrive in order,
 * in other pieces than they were sent. Link faults do not affect streams, and their pieces are not
 * counted as messages.
 *
 * resp_client.c is the client's end; resp.h reads and writes its bytes. connections.c is the
 * router's end, and does what router/driver/clients.c does.
 */
#ifndef TORC_TESTS_SIM_STREAM_H
#define TORC_TESTS_SIM_STREAM_H

#include "router/router.h"
#include "tests/sim/client.h"
#include "tests/sim/events.h"
#include "tests/sim/resp.h"

struct sim_router;

enum {
    STREAM_COMMANDS_MAX = SIM_TASKS_MAX,        /* In flight. */
    STREAM_ASKED_MAX = 2 * STREAM_COMMANDS_MAX, /* With invalid commands between them. */
    STREAM_WINDOW_MAX = 4096,
};

enum sim_piece_type {
    SIM_PIECE_OPEN = 1,
    SIM_PIECE_BYTES,
    SIM_PIECE_END,   /* The sender has finished; the other direction stays open. */
    SIM_PIECE_RESET, /* Both directions are closed. */
};

struct sim_piece {
    enum sim_piece_type type;
    size_t size;
};

/* One direction: what was sent and is not read yet. */
struct sim_pipe {
    struct sim_piece *pieces;
    size_t first, count, capacity; /* pieces[first] to pieces[count - 1]. */
    size_t arrived;                /* So many of them may be read. */
    uint8_t *bytes;
    size_t start, end, bytes_capacity;
    uint64_t last_us; /* When its last piece arrives. */
};

/* The client's view. */
enum sim_stream_state {
    SIM_STREAM_CLOSED,
    SIM_STREAM_OPEN,
    SIM_STREAM_LEAVING, /* The client sent END, or a command after which the router closes. */
    SIM_STREAM_QUIT,    /* The client sent RESET, and ignores everything that still arrives. */
};

/* A command that has no reply yet: tasks; the commands of a job's step; an invalid command (error set); or SCAN or DBSIZE
 * (none of these). */
struct sim_asked {
    struct sim_task *task; /* The first of `count` neighbours. */
    uint32_t count;
    struct job *job;
    const char *error; /* How the refusal must begin. */
};

struct sim_stream {
    uint32_t client;
    uint32_t life; /* Counts connections. */
    enum sim_stream_state state;
    uint32_t router;
    struct sim_pipe in, out; /* To the router, and to the client. */

    /* The router's end. */
    bool accepted;
    uint32_t connection;
    bool paused;          /* The router reads no more for now. */
    bool is_gone;         /* The router knows that no reply reaches the client. */
    bool has_all_replies; /* It has closed the connection, and has answered all that it began. */
    size_t window;        /* The socket takes so many bytes that the client has not read. */
    struct base_bytes writing; /* Bytes that the socket has not taken yet. */

    /* The client's end. */
    bool writes_first;    /* It reads nothing before the router has taken everything. */
    bool leaves_commands; /* It has quit, and the router still reads what it has sent. */
    struct resp_out unsent;
    struct sim_asked asked[STREAM_ASKED_MAX]; /* A ring. */
    size_t asked_first, asked_count;
    uint64_t deaf_until_us; /* A fault: until then it reads nothing. */
    uint8_t *heard;         /* The beginning of a reply. */
    size_t heard_size, heard_capacity;
};

/* stream.c */
void stream_init(struct sim *sim, struct sim_client *client);
void stream_fini(struct sim *sim, struct sim_client *client);
void stream_open(struct sim *sim, struct sim_stream *stream, uint32_t router);
/* Forgets a connection whose directions are both closed. */
void stream_closed(struct sim *sim, struct sim_stream *stream);
void stream_event(struct sim *sim, const struct sim_event *event);
void stream_send(struct sim *sim, struct sim_stream *stream, struct sim_pipe *pipe,
                 enum sim_piece_type type, struct base_bytes bytes);
/* Takes the first piece that has arrived, or its first `size_max` bytes. They stay valid until more is sent into the pipe. */
bool stream_take(struct sim_pipe *pipe, size_t size_max, enum sim_piece_type *ret_type,
                 struct base_bytes *ret_bytes);
/* Returns true if the newest piece that has arrived is a RESET. */
bool stream_is_reset(const struct sim_pipe *pipe);
/* Returns the bytes that were sent and not read. */
size_t stream_size(const struct sim_pipe *pipe);

/* resp_client.c */
/* Sends one task's command, or an MGET or MSET for several. */
void resp_client_ask(struct sim *sim, struct sim_stream *stream, struct sim_task *tasks,
                     uint32_t count);
/* Sends the step that a job has written to `unsent`. */
void resp_client_ask_job(struct sim *sim, struct sim_stream *stream, struct job *job);
void resp_client_scan(struct sim *sim, struct sim_stream *stream);
/* Sends an invalid command, whose reply has to begin with `error`. `ends`: the router closes the
 * connection after it. Returns false if too many commands are in flight. */
bool resp_client_send_invalid(struct sim *sim, struct sim_stream *stream, const char *bytes,
                              const char *error, bool ends);
/* Sends the commands that were written but held back. */
void resp_client_flush(struct sim *sim, struct sim_stream *stream);
void resp_client_read(struct sim *sim, struct sim_client *client);
/* Closes the connection without waiting for replies. */
void resp_client_quit(struct sim *sim, struct sim_stream *stream);
/* The router has closed the connection of a client that has quit. */
void resp_client_closed(struct sim *sim, struct sim_stream *stream);

/* connections.c */
/* Returns how many bytes the router takes now from a socket that has some and is not paused. */
size_t connections_read_max(struct sim *sim, const struct sim_router *router, uint32_t connection);
void connections_read(struct sim *sim, struct sim_stream *stream);
/* Continues to write after the client has read. */
void connections_write_more(struct sim *sim, struct sim_stream *stream);
/* Executes what the router wants of its connections. Returns true if router_ready is due again. */
bool connections_act(struct sim *sim, struct sim_router *router,
                     const struct router_action *actions, size_t count);
/* Tells the router how much slow readers have not read. Returns true if router_ready is due again.
 */
bool connections_report_unread(struct sim_router *router, const uint32_t *connections,
                               size_t count);
/* Closes all connections of a router that has drained. */
void connections_router_drained(struct sim *sim, struct sim_router *router);
void connections_router_died(struct sim *sim, struct sim_router *router);

#endif /* TORC_TESTS_SIM_STREAM_H */
