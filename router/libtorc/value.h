/*
 * router/libtorc/value -- makes a struct torc_reply, with typed values and an outcome, of the RESP3 that the
 * embedded router has written.
 */
#ifndef TORC_ROUTER_LIBTORC_VALUE_H
#define TORC_ROUTER_LIBTORC_VALUE_H

#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "router/torc.h"

struct libtorc_replied {
    struct base_bytes resp; /* With is_exec: the replies to MULTI, to each command, and to EXEC. */
    bool is_exec, is_watch, writes;
    struct base_bytes watches; /* With is_watch: what the reply keeps for torc_exec. */
    enum torc_status refusal;  /* Why nodes have refused the command. TORC_OK: they have not. */
    /* A larger reply is TORC_TOO_LARGE, unless the command writes: a pop must not lose its elements. */
    size_t size_max;
};

struct torc_reply *libtorc_reply_of_resp(const struct libtorc_replied *replied);

enum libtorc_limit {
    LIBTORC_NO_LIMIT,
    LIBTORC_KEY_LIMIT,
    LIBTORC_VALUE_LIMIT, /* Also stands for the size of a request. */
    LIBTORC_STRING_LIMIT,
    LIBTORC_TRANSACTION_LIMIT,
};
/* For torc-admin: the setting for sizes at which a command has failed. */
enum libtorc_limit libtorc_reply_limit(const struct torc_reply *reply);

#endif /* TORC_ROUTER_LIBTORC_VALUE_H */
