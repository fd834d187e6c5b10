/*
 * router/resp/resp -- reads the commands of RESP2 and RESP3 as they arrive: multibulk
 * ("*2\r\n$3\r\nGET...") and inline ("GET key\r\n", with Redis's quoting). It takes and refuses the
 * same bytes as Redis, with the same errors.
 *
 * The caller keeps the bytes. Each call gets all bytes that have arrived, from the first byte of
 * the command on. The parser remembers where it stopped, so the time for a command that arrives
 * byte by byte is linear in its length. Only words of inline commands are copied.
 */
#ifndef TORC_ROUTER_RESP_RESP_H
#define TORC_ROUTER_RESP_RESP_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/builder.h"

enum {
    ROUTER_RESP_INLINE_SIZE_MAX = 64 * 1024, /* For an inline command, and a line with a length. */
    ROUTER_RESP_ARGS_MAX = 1024 * 1024,      /* Redis's bound. */
};

struct router_resp_limits {
    uint32_t args_max;       /* At most ROUTER_RESP_ARGS_MAX. */
    size_t bulk_size_max;    /* For one argument. */
    size_t command_size_max; /* For a whole command, with all length lines. */
};

enum router_resp_status {
    ROUTER_RESP_MORE,    /* Incomplete: call again with more bytes behind the same ones. */
    ROUTER_RESP_COMMAND, /* Complete. For an empty line arg_count is 0. */
    ROUTER_RESP_ERROR,   /* The rest of the stream cannot be read: reply `error`, then close. */
};

/* Open, so that it can be embedded. The caller reads `args`, `arg_count` and `error`, and may
 * change `limits` and `is_unauthenticated` between calls. The rest belongs to resp.c. */
struct router_resp {
    const struct base_allocator *allocator;
    struct router_resp_limits limits;
    bool is_unauthenticated; /* The limits are low for that reason, and the errors say so. */

    struct base_bytes *args; /* After COMMAND, until the next call: in the input, or in `words`. */
    size_t arg_count;
    const char *error; /* After ERROR: "Protocol error: ...", without "-ERR ". */

    struct router_resp_place { /* Arguments found so far. `at` counts from the command's start. */
        size_t at, size;
    } * places;
    size_t place_count, place_capacity, args_capacity;
    size_t at;       /* Bytes of the command that were parsed. */
    size_t searched; /* The search for a line end goes on here. */
    /* Missing arguments of a multibulk command. 0: its head was not read yet. */
    uint32_t args_left;
    int64_t bulk_left;         /* The size of the next argument; -1: its length was not read yet. */
    struct base_builder words; /* The words of an inline command, without quotes. */
    char error_text[128];
};

/* `allocator` is borrowed for the parser's life. */
void router_resp_init(struct router_resp *resp, const struct base_allocator *allocator,
                      const struct router_resp_limits *limits);
/* Bytes that the parser holds beside the input. */
size_t router_resp_size(const struct router_resp *resp);
void router_resp_fini(struct router_resp *resp);

/*
 * Reads one command from the beginning of `input`. After COMMAND, *ret_used is its size: the next
 * call begins with the byte behind it. After ERROR only router_resp_restart is allowed.
 */
enum router_resp_status router_resp_read(struct router_resp *resp, struct base_bytes input,
                                         size_t *ret_used);

/* Forgets an incomplete or wrong command. The next call may get other bytes. */
void router_resp_restart(struct router_resp *resp);

/* After MORE: the number of bytes from the beginning of the command to the end of the present
 * argument. 0: unknown, since its length has not arrived. */
size_t router_resp_wanted(const struct router_resp *resp);

#endif /* TORC_ROUTER_RESP_RESP_H */
