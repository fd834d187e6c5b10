/*
 * torc.h -- libtorc, the client library of torc, a sharded and replicated key-value store.
 *
 * A handle (struct torc) is one client of one cluster. It learns the cluster's map from any node
 * and keeps it up to date. It talks to the leaders of the shards itself, without a router.
 *
 *     request    a list of operations on any keys. They take effect together, or not at all. A
 *                request is built once and can be sent many times
 *     call       sends a request: synchronously (torc_call), or asynchronously with a completion
 *                function (torc_submit)
 *     reply      the outcome of a call, with a result for each operation
 *     command    the words of a Redis command on keys of any type. A call sends one, or several that
 *                take effect together, in place of a request (torc_command, torc_exec)
 *
 * Outcomes. Every accepted call has exactly one of three outcomes:
 *
 *     TORC_HAPPENED          the request ran, once. The results have versions and values
 *     TORC_DID_NOT_HAPPEN    the call has changed nothing, and will change nothing later
 *     TORC_OUTCOME_UNKNOWN   the deadline passed without an answer. The request has run, or may
 *                            still run until its time is over, or never runs
 *
 * The library sends a request again, to the same or to another leader, until the call's deadline.
 * All copies of a call have the same id, so nodes run it at most once.
 *
 * Order. Calls that are under way at the same time may take effect in any order, even calls of one
 * thread on one key. That holds for commands too: unlike a Redis connection, a handle has no pipeline.
 * A call that begins after another was answered sees its effect. The operations of one request, and
 * the commands of one torc_exec, take effect together and in their order.
 *
 * Threads. Any thread may call any function on a handle at any time, except torc_close. A request,
 * a reply and a scan belong to one thread at a time. The library has one thread for each handle,
 * which blocks all signals. A handle does not work in the child of a fork.
 *
 * Memory. The library borrows its arguments until the call returns, and copies what it needs
 * longer. The comments say how long returned pointers are valid. The caller owns only what it gets
 * from a synchronous call, or from functions that end with _new, _open or _copy. It frees that with
 * the function that ends with _free or _close, which accepts NULL. All sizes are in bytes and all
 * times in milliseconds. The library ends the process when there is no more memory.
 *
 * Structs with a `struct_size`. Set struct_size to sizeof the struct, and all members that you do
 * not need to zero, their default. So later versions can add members at the end.
 */
#ifndef TORC_ROUTER_TORC_H
#define TORC_ROUTER_TORC_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#ifdef __cplusplus
extern "C" {
#endif

#ifndef TORC_MUST_CHECK /* A program that ignores such a status has a bug. */
#if defined(__GNUC__)
#define TORC_MUST_CHECK __attribute__((warn_unused_result))
#else
#define TORC_MUST_CHECK
#endif
#endif

struct torc;         /* A handle: one client of one cluster. */
struct torc_request; /* Operations that take effect together. */
struct torc_reply;   /* The outcome of a call. */
struct torc_scan;    /* A walk over all keys. */

/* Bytes of a key or a value; any byte may occur. `data` may be NULL when size is 0. */
struct torc_bytes {
    const void *data;
    size_t size;
};

static inline struct torc_bytes torc_bytes(const void *data, size_t size)
{
    struct torc_bytes bytes;
    bytes.data = data;
    bytes.size = size;
    return bytes;
}

/* The bytes of a text, without its NUL. They are not copied. */
static inline struct torc_bytes torc_text(const char *text)
{
    return torc_bytes(text, strlen(text));
}

/* ---- Statuses and outcomes ---- */

/* The numbers never change; later versions may add some. This library does not return those without
 * a comment. */
#ifndef TORC_LIB_BASE_STATUS_H
enum torc_status {
    TORC_OK = 0,
    TORC_MALFORMED = 1, /* The library does not understand a node, or the node the library. */
    TORC_INVALID = 2,   /* An argument is out of range, or not allowed here. */
    TORC_NO_MEMORY = 3, /* The system refused a thread or a descriptor. */
    TORC_FULL = 4,
    TORC_TOO_LARGE = 5, /* Over a limit of the cluster or of this library. */
    TORC_NOT_FOUND = 6, /* There is no such key; the end of a scan. */
    TORC_EXISTS = 7,
    TORC_NOT_LEADER = 8,
    TORC_STALE = 9,
    TORC_BUSY = 10,    /* As many calls are under way as the handle allows. */
    TORC_TIMEOUT = 11, /* The deadline passed, and nothing was done. */
    TORC_UNKNOWN = 12, /* The deadline passed, and the outcome is unknown. */
    TORC_IO = 13,      /* A system call failed. */
    TORC_LOCKED = 14,
    TORC_FOREIGN = 15,
    TORC_NEWER = 16,
    TORC_DAMAGED = 17,     /* The stored data is damaged. */
    TORC_UNSUPPORTED = 18, /* The cluster's feature level is too low for this library. */
    TORC_CONDITION = 19,   /* A condition did not hold. */
    TORC_CLOSED = 20,      /* The handle was closed before the call was done. */
    TORC_LOADING = 21,     /* A restore of the cluster has begun, and has not ended. */
    TORC_DENIED = 22       /* The role of the access key does not allow the request. */
};
#endif

enum torc_outcome { TORC_HAPPENED = 1, TORC_DID_NOT_HAPPEN = 2, TORC_OUTCOME_UNKNOWN = 3 };

/* A short description of a status. Never NULL, and always valid. */
const char *torc_status_text(enum torc_status status);
/* The name of a status, such as "TORC_BUSY". Never NULL, and always valid. */
const char *torc_status_name(enum torc_status status);
/* The version of the library, such as "1.2.3". Always valid. */
const char *torc_library_version(void);

/* ---- Handle ---- */

enum torc_completion {
    TORC_COMPLETE_ON_THREAD = 0,  /* Completion functions run on the library's thread. */
    TORC_COMPLETE_BY_DISPATCH = 1 /* They run in torc_dispatch, on the caller's thread. */
};

struct torc_options {
    size_t struct_size;
    const char *cluster;      /* The cluster's id: 32 hexadecimal digits, dashes ignored. */
    const char *const *seeds; /* Addresses of some nodes: "tcp://10.0.0.1:7401". */
    size_t seed_count;        /* At least one. */
    enum torc_completion completion;
    uint32_t timeout_ms;      /* For calls without one. 0: 5000. At most 50,000. */
    uint32_t inflight_max;    /* Calls under way at the same time. 0: 4096. At most 1,000,000. */
    size_t inflight_size_max; /* Bytes of their keys and values. 0: 256 MiB. */
    /* For a cluster with keys. The cluster file also stands in for `cluster` if that is NULL, and for the
     * seeds if there are none. */
    uint32_t key_rollout; /* 1 or 2, while keys are being turned on: also dial without the key. */
    const char *cluster_file; /* The path of cluster.yaml, which is read again when it changes. */
    const char *key_file;     /* The path of an access key. Both are NULL, or neither. */
};

enum { TORC_TEXT_SIZE = 256 };

/*
 * Opens a handle and starts its thread. It does not wait for a node. Unless the status is TORC_OK,
 * `text` (TORC_TEXT_SIZE bytes, or NULL) says what is wrong: with the options (TORC_INVALID), or
 * with the system (TORC_NO_MEMORY, TORC_IO).
 */
enum torc_status torc_open(const struct torc_options *options, char *text,
                           struct torc **ret_torc) TORC_MUST_CHECK;

/*
 * Closes a handle and frees it. First every call under way ends with TORC_CLOSED and a true
 * outcome: unknown for a write that was sent, and did not happen for any other call. But commands
 * that have begun run to their end, as after torc_unblock_all, so no pop loses its element. Keyspace
 * notifications get up to a second to leave. In dispatch mode the completion functions run within
 * torc_close. Meanwhile no other thread may use the handle. A call of torc_close from a completion
 * function ends the process. NULL is a no-op.
 */
void torc_close(struct torc *torc);

/* A descriptor that is readable (POLLIN) while torc_dispatch has something to do. It belongs to the
 * library, and is valid until torc_close. -1: the handle completes on its thread. */
int torc_fd(const struct torc *torc);

/* For TORC_COMPLETE_BY_DISPATCH: runs the completion functions of calls that have ended, at most
 * `count_max` (0: all). Never waits. Returns how many functions it ran. */
size_t torc_dispatch(struct torc *torc, size_t count_max);

struct torc_counters {
    uint64_t calls; /* Accepted calls. */
    uint64_t happened, did_not_happen, unknown;
    uint64_t refused; /* Calls that were not accepted: busy, too large, invalid. */
    uint64_t copies;  /* Requests that were sent. A request that is sent again counts again. */
    uint64_t leader_changes;
    uint64_t inflight; /* Calls under way now. */
};

/* Copies the counters of the handle, which begin at 0 when it is opened. struct_size is sizeof the
 * caller's struct. */
void torc_get_counters(struct torc *torc, struct torc_counters *ret_counters, size_t struct_size);

/* ---- Requests ---- */

/* An empty request. */
struct torc_request *torc_request_new(void);
void torc_request_free(struct torc_request *request);
/* Empties the request, so that it can be used again. */
void torc_request_clear(struct torc_request *request);
/* The number of its operations. */
size_t torc_request_count(const struct torc_request *request);

enum torc_condition {
    TORC_IF_ALWAYS = 0,
    TORC_IF_ABSENT = 1,
    TORC_IF_PRESENT = 2,
    TORC_IF_VERSION = 3, /* The key's version is `version`. */
    TORC_IF_VALUE = 4,   /* The key's value is `value`. */
    /* The others are for torc_request_expire. A key without expiry counts as expiring last of
     * all. */
    TORC_IF_NO_EXPIRY = 5,
    TORC_IF_EXPIRY = 6,
    TORC_IF_LATER = 7, /* The new expiry is later than the present one. */
    TORC_IF_EARLIER = 8,
    TORC_IF_EXPIRY_EARLIER = 9 /* Both EXPIRY and EARLIER. */
};

enum torc_expiry {
    TORC_EXPIRY_NONE = 0,     /* The key loses any expiry. */
    TORC_EXPIRY_KEEP = 1,     /* The key keeps its expiry. */
    TORC_EXPIRY_RELATIVE = 2, /* expiry_ms after the operation, by the shard's clock. */
    TORC_EXPIRY_ABSOLUTE = 3  /* expiry_ms is Unix time. */
};

enum torc_write_flags {
    /* The result has value and expiry from before the operation, whether it changed something or
     * not. Not allowed with TORC_IF_VERSION. In torc_request_expire only with TORC_IF_ALWAYS. */
    TORC_RETURN_OLD = 1
};

/* Conditions and expiry of put, delete, expire, persist and check. NULL: no condition, no
 * expiry. */
struct torc_write {
    size_t struct_size;
    enum torc_condition condition;
    uint64_t version;        /* For TORC_IF_VERSION. */
    struct torc_bytes value; /* For TORC_IF_VALUE. */
    enum torc_expiry expiry; /* For put and expire. */
    int64_t expiry_ms;
    unsigned flags; /* enum torc_write_flags. */
};

/*
 * Each function appends an operation, and copies key and value. The comments say what the result of
 * the operation has (struct torc_result).
 *
 * TORC_INVALID: the options do not fit the operation, or the key is empty. TORC_TOO_LARGE: the key
 * has more than 65,535 bytes, or the request more than 4,096 operations or 32 MiB. After such an
 * error the request cannot be sent until it is cleared: a call returns the same status. So it is
 * enough to check the status of the call.
 */
/* Bytes: the value; expiry. */
enum torc_status torc_request_get(struct torc_request *request, struct torc_bytes key);
/* Number: the size of the value; expiry. */
enum torc_status torc_request_stat(struct torc_request *request, struct torc_bytes key);
/* TORC_CONDITION: the condition did not hold. */
enum torc_status torc_request_put(struct torc_request *request, struct torc_bytes key,
                                  struct torc_bytes value, const struct torc_write *write);
/* TORC_NOT_FOUND: there is no such key. TORC_CONDITION: the condition did not hold. */
enum torc_status torc_request_delete(struct torc_request *request, struct torc_bytes key,
                                     const struct torc_write *write);
/* Adds to a decimal integer, which is 0 for an absent key. Number: the sum. TORC_INVALID: the value
 * is no integer, or the sum does not fit 64 bits. */
enum torc_status torc_request_add(struct torc_request *request, struct torc_bytes key,
                                  int64_t delta);
/* Adds a decimal fraction given as text ("-0.25"), exactly. Bytes: the sum as text. */
enum torc_status torc_request_add_decimal(struct torc_request *request, struct torc_bytes key,
                                          struct torc_bytes fraction);
/* Number: the new size. */
enum torc_status torc_request_append(struct torc_request *request, struct torc_bytes key,
                                     struct torc_bytes value);
/* Writes `value` at `offset`. Zeros fill the gap behind a shorter value. Number: the new size. */
enum torc_status torc_request_set_range(struct torc_request *request, struct torc_bytes key,
                                        uint64_t offset, struct torc_bytes value);
/* Bytes: the part of the value from `first` to `last`, both included. Negative positions count from
 * the end: -1 is the last byte. */
enum torc_status torc_request_get_range(struct torc_request *request, struct torc_bytes key,
                                        int64_t first, int64_t last);
/* Sets a bit to `value`. Bit 0 is the highest of the first byte. Number: the old bit. */
enum torc_status torc_request_set_bit(struct torc_request *request, struct torc_bytes key,
                                      uint64_t bit, unsigned value);

enum torc_range_flags {
    TORC_RANGE_BITS = 1, /* `first` and `last` count bits, not bytes. */
    /* Only in torc_request_bit_position, and not with BITS: the range has no end. Zeros count as
     * following the value. `last` has to be 0. */
    TORC_RANGE_NO_END = 2
};

/* Number: how many bits are set from `first` to `last`. */
enum torc_status torc_request_bit_count(struct torc_request *request, struct torc_bytes key,
                                        int64_t first, int64_t last, unsigned flags);
/* Number: the position of the first bit that is `value` (0 or 1) from `first` to `last`, or -1. */
enum torc_status torc_request_bit_position(struct torc_request *request, struct torc_bytes key,
                                           unsigned value, int64_t first, int64_t last,
                                           unsigned flags);
/* Sets the expiry of a key (write->expiry RELATIVE or ABSOLUTE). TORC_NOT_FOUND: there is no such
 * key, or the condition on its expiry did not hold. */
enum torc_status torc_request_expire(struct torc_request *request, struct torc_bytes key,
                                     const struct torc_write *write);
/* Removes the expiry. `write` may only have TORC_RETURN_OLD. TORC_NOT_FOUND: there is no expiry. */
enum torc_status torc_request_persist(struct torc_request *request, struct torc_bytes key,
                                      const struct torc_write *write);
/* A condition on the whole request. All checks are made before any operation runs. If one does not
 * hold, none runs. Not with TORC_IF_ALWAYS. */
enum torc_status torc_request_check(struct torc_request *request, struct torc_bytes key,
                                    const struct torc_write *write);

/* ---- Calls ---- */

enum torc_consistency {
    /* Linearizable, whatever clocks do: the leader asks a majority whether it still leads. */
    TORC_READ_QUORUM = 0,
    /* Linearizable while the clocks of the nodes run at about the same rate. In a cluster with
     * leases the leader answers at once; in others this is the same as QUORUM. */
    TORC_READ_LEASE = 1,
    /* The state of a replica that surely has all writes that were acknowledged staleness_ms ago: of
     * the leader, or of another replica while no leader answers. The same as QUORUM when no replica
     * is so fresh. The second of two such reads may return an older state than the first. */
    TORC_READ_STALE = 2
};

/* NULL stands for the defaults. */
struct torc_call_options {
    size_t struct_size;
    uint32_t timeout_ms;               /* From now to the deadline. 0: that of the handle. At most
                                          50,000. If the nodes' setting request_time_max_ms is below
                                          60 s, a call ends after 7/8 of that at the latest. */
    enum torc_consistency consistency; /* For requests that only read. Others are linearizable. */
    uint32_t staleness_ms;             /* For TORC_READ_STALE, at least 1; else 0. */
};

/* A completion function. `reply` is valid until it returns. On the library's thread it must not
 * wait for another call, and should be short, since all other calls wait for it. */
typedef void (*torc_done)(void *context, const struct torc_reply *reply);

/*
 * Sends a copy of the request. TORC_OK: the call was accepted, and `done` (or NULL) is called
 * exactly once, on the library's thread or in torc_dispatch. With any other status nothing happens,
 * and `done` is never called. TORC_BUSY: too many calls are under way. TORC_INVALID,
 * TORC_TOO_LARGE: the options are wrong, the request is empty or has an error, or it is larger than
 * inflight_size_max.
 */
enum torc_status torc_submit(struct torc *torc, const struct torc_request *request,
                             const struct torc_call_options *options, torc_done done,
                             void *context) TORC_MUST_CHECK;
/* Sends a request and waits for its reply. Never NULL; the caller frees it. Works in both modes of
 * completion. In a completion function on the library's thread the status is TORC_INVALID. */
struct torc_reply *torc_call(struct torc *torc, const struct torc_request *request,
                             const struct torc_call_options *options);

/* These send a request of one operation, and wait for its reply. The caller frees the reply. */
struct torc_reply *torc_get(struct torc *torc, struct torc_bytes key,
                            const struct torc_call_options *options);
struct torc_reply *torc_put(struct torc *torc, struct torc_bytes key, struct torc_bytes value,
                            const struct torc_write *write,
                            const struct torc_call_options *options);
struct torc_reply *torc_delete(struct torc *torc, struct torc_bytes key,
                               const struct torc_write *write,
                               const struct torc_call_options *options);
struct torc_reply *torc_add(struct torc *torc, struct torc_bytes key, int64_t delta,
                            const struct torc_call_options *options);
struct torc_reply *torc_append(struct torc *torc, struct torc_bytes key, struct torc_bytes value,
                               const struct torc_call_options *options);

/* Looks at what was read, and appends operations to `writes`, or none. It may be called again, so it
 * should change nothing else. */
typedef void (*torc_decide)(void *context, const struct torc_reply *read,
                            struct torc_request *writes);
/*
 * Sends `reads`, which may only read, and calls `decide`. Then sends its operations, on condition
 * that no key of `reads` has changed. If one has, begins again after a short pause: at most
 * tries_max times in all (0: 32), and then the status is TORC_BUSY. Returns the last reply, which the
 * caller frees: that of the operations, or that of `reads` if there are none or if reading has
 * failed. `options` are for each request.
 */
struct torc_reply *torc_transact(struct torc *torc, const struct torc_request *reads,
                                 torc_decide decide, void *context, uint32_t tries_max,
                                 const struct torc_call_options *options);

/* ---- Replies ---- */

enum torc_result_kind {
    TORC_RESULT_NONE = 0,   /* Only the status. */
    TORC_RESULT_NUMBER = 1, /* `number`. */
    TORC_RESULT_BYTES = 2   /* `bytes`. */
};

/* The result of one operation, when the request ran. */
struct torc_result {
    enum torc_result_kind kind;
    enum torc_status status; /* TORC_OK; TORC_NOT_FOUND, TORC_CONDITION, TORC_INVALID,
                                TORC_TOO_LARGE: this operation changed nothing. */
    int64_t number;
    /* The version of the key after the operation. Every write of the key raises it. An absent key
     * has a version too: at least that of its last deletion. It may rise when another key is
     * deleted or expires. */
    uint64_t version;
    /* When the key expires, in Unix time, if the operation returns it. 0: never. */
    uint64_t expiry_ms;
    struct torc_bytes bytes; /* Valid as long as the reply. */
};

/* Frees a reply that the caller owns. */
void torc_reply_free(struct torc_reply *reply);
/* A copy that the caller owns, for example of the reply in a completion function. */
struct torc_reply *torc_reply_copy(const struct torc_reply *reply);

/* The outcome of the call. A request of several operations happened if it ran, whatever the status
 * of each result. A request of one write did not happen if that write changed nothing: its
 * condition did not hold, there was nothing to delete, or the value does not allow it. */
enum torc_outcome torc_reply_outcome(const struct torc_reply *reply);
/*
 * TORC_OK: the request ran. For a request of one operation: the status of its result. Any other
 * status says why the request did not happen, or why that is unknown: TORC_CONDITION (a check did
 * not hold), TORC_TIMEOUT, TORC_UNKNOWN, TORC_CLOSED, TORC_UNSUPPORTED, TORC_TOO_LARGE,
 * TORC_INVALID, TORC_BUSY, TORC_DAMAGED, TORC_MALFORMED, TORC_LOADING, TORC_DENIED.
 */
enum torc_status torc_reply_status(const struct torc_reply *reply);
/* Details behind the status: what the library has waited for, or which limit was passed. Never
 * NULL. Valid as long as the reply. */
const char *torc_reply_text(const struct torc_reply *reply);
/* The number of results: one for each operation, or 0 if the request did not run. */
size_t torc_reply_count(const struct torc_reply *reply);
/* The result of operation `index`, from 0 on. NULL: there is none. Valid as long as the reply. */
const struct torc_result *torc_reply_result(const struct torc_reply *reply, size_t index);
/* After TORC_CONDITION: the index of the operation whose condition did not hold. If there are
 * several, it is the first one. But if the keys belong to several shards, it may be the first one
 * of any shard. After any other status: SIZE_MAX. */
size_t torc_reply_failed_check(const struct torc_reply *reply);

/* ---- Commands ---- */

/* The words of a command, beginning with its name: HSET, key, field, value. */
struct torc_words {
    const struct torc_bytes *words;
    size_t count;
};

/* NULL stands for the defaults. A command has the timeout of the handle. */
struct torc_command_options {
    size_t struct_size;
    uint32_t database; /* Below 256. Requests and scans always use database 0. */
    uint64_t tag;      /* For torc_unblock. Several calls may have the same. */
    /* Only for torc_exec: the reply of a successful WATCH on this cluster, or NULL. If one of its keys has
     * changed since, nothing is done, and the status is TORC_CONDITION. */
    const struct torc_reply *watch;
};

/*
 * Runs a command on keys as a router would, and waits for its reply. Never NULL; the caller frees it.
 * A blocking command holds up no other call. The reply has a value (torc_reply_value) and no results.
 *
 *     TORC_OK            the command ran. Its value may be null, as after the timeout of BLPOP
 *     TORC_INVALID       nothing was done, and the text is the error: "WRONGTYPE ...", "ERR ..."
 *     TORC_UNSUPPORTED   it is no command on keys, such as EVAL, SUBSCRIBE, MULTI or CONFIG
 *     TORC_TOO_LARGE     the words have more than 64 MiB, or the reply of a read is larger than
 *                        inflight_size_max
 *     TORC_CLOSED        torc_unblock or torc_close has ended it, and nothing was done
 *
 * Other statuses are as in torc_reply_status.
 */
struct torc_reply *torc_command(struct torc *torc, struct torc_words command,
                                const struct torc_command_options *options);
/*
 * The same for several commands that take effect together, as between MULTI and EXEC. None of them
 * blocks. The value is an array of their replies. As in Redis, one of these may be an error although
 * the others took effect: the status is then TORC_OK, and the text is the first such error.
 */
struct torc_reply *torc_exec(struct torc *torc, const struct torc_words *commands, size_t count,
                             const struct torc_command_options *options);
/* These two return at once, and have the rules of torc_submit. They also return TORC_UNSUPPORTED. */
enum torc_status torc_command_submit(struct torc *torc, struct torc_words command,
                                     const struct torc_command_options *options, torc_done done,
                                     void *context) TORC_MUST_CHECK;
enum torc_status torc_exec_submit(struct torc *torc, const struct torc_words *commands,
                                  size_t count, const struct torc_command_options *options,
                                  torc_done done, void *context) TORC_MUST_CHECK;

/* Ends the waits of the blocking commands with this tag that the handle has accepted so far. Each ends
 * with TORC_CLOSED, or with its elements if it gets some first. Returns at once. */
void torc_unblock(struct torc *torc, uint64_t tag);
/* The same for all blocking commands, also for all later ones. Other calls go on working. So a program
 * can stop its workers, join them, and then close the handle. */
void torc_unblock_all(struct torc *torc);

/* The types of RESP3. Later versions may add some. */
enum torc_value_kind {
    TORC_VALUE_NULL = 0,
    TORC_VALUE_INTEGER = 1, /* `integer`. */
    TORC_VALUE_DOUBLE = 2,  /* `real`, and its text in `bytes`. */
    TORC_VALUE_BYTES = 3,   /* `bytes`. */
    TORC_VALUE_STATUS = 4,  /* `bytes`: a word such as OK. */
    TORC_VALUE_ERROR = 5,   /* `bytes`: a text that begins with the error's code. */
    TORC_VALUE_ARRAY = 6,   /* `count` items. */
    TORC_VALUE_SET = 7,     /* `count` items. */
    TORC_VALUE_MAP = 8      /* `count` items: a key, its value, the next key, and so on. */
};

/* Members that the kind does not name are zero. */
struct torc_value {
    enum torc_value_kind kind;
    int64_t integer;
    double real;
    struct torc_bytes bytes; /* A NUL follows them. */
    const struct torc_value *items;
    size_t count;
};

/* The value of a command's reply, which is valid as long as the reply. Never NULL: after any status but
 * TORC_OK it is an error with the reply's text. A reply that has results has a null value. */
const struct torc_value *torc_reply_value(const struct torc_reply *reply);

/* ---- All keys ---- */

struct torc_scan_options {
    size_t struct_size;
    uint64_t start;      /* Where to begin: 0, or a result of torc_scan_position. */
    uint32_t page;       /* Keys to fetch from each shard at a time. 0: 1000. At most 100,000. */
    uint32_t timeout_ms; /* For each such step. 0: that of the handle. */
    /* Only keys that begin with these bytes, which are copied. At most 65,535. Since 0.23.0: an older library
     * ignores the prefix. */
    struct torc_bytes prefix;
};

/* Begins to list all keys, in no useful order. A key that exists all the time is listed exactly
 * once. A key that is written or deleted meanwhile may be listed or not. `options` may be NULL.
 * Close the scan before the handle. */
struct torc_scan *torc_scan_open(struct torc *torc, const struct torc_scan_options *options);
void torc_scan_close(struct torc_scan *scan);
/*
 * The next key, which is valid until the next call on the scan. TORC_NOT_FOUND: there are no more
 * keys. Any other status is that of a failed call, and the next call goes on at the same place.
 */
enum torc_status torc_scan_next(struct torc_scan *scan, struct torc_bytes *ret_key) TORC_MUST_CHECK;
/* A position from which another scan can go on. It lists some of the last keys again, about a
 * page of each shard, and then all keys that this scan has not listed. */
uint64_t torc_scan_position(const struct torc_scan *scan);

/* Counts all keys, step by step. timeout_ms is for each step. */
enum torc_status torc_count(struct torc *torc, const struct torc_call_options *options,
                            uint64_t *ret_count) TORC_MUST_CHECK;
/* Deletes all keys of database 0 at one instant. It is the command FLUSHDB, and has the timeout of the handle. */
enum torc_status torc_clear(struct torc *torc,
                            const struct torc_call_options *options) TORC_MUST_CHECK;

#ifdef __cplusplus
}
#endif

#endif /* TORC_ROUTER_TORC_H */
