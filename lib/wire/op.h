/*
 * lib/wire/op -- encodes requests, log entries and answers.
 *
 * A router or libtorc encodes a request once. The same bytes are in the message to the leader, in
 * the log entry and in the followers' copies, and the state machine reads them in place. All
 * integers are little-endian. The readers check everything, and nothing here allocates memory.
 *
 * A request:
 *
 *      0  u8   version (WIRE_OP_VERSION)      8  u64  client, high half
 *      1  u8   flags (WIRE_REQUEST_*)        16  u64  client, low half
 *      2  u16  number of operations          24  u64  number of the request
 *      4  u32  size of the whole request     32  u64  last time (lib/base/hlc); STALE: age in ms
 *     40  the operations
 *
 * An operation:
 *
 *      0  u8   type                           8  u32  value size
 *      1  u8   condition                     12  u64  a: delta, offset, version, token
 *      2  u8   expiry mode                   20  u64  b: expiry in milliseconds, or a count
 *      3  u8   flags (WIRE_OP_*)             28  key bytes, then value bytes, unpadded
 *      4  u16  key size
 *      6  u16  zero
 *
 * A log entry:
 *
 *      0  u8   version                        8  u64  clock stamp of the leader
 *      1  u8   feature level, or 0           16  the requests
 *      2  u16  limit of the request records, or 0: the low 10 bits, shifted left by the high 6
 *      4  u32  number of requests
 *
 * An answer:
 *
 *      0  u8   version                        4  u32  size of the whole answer
 *      1  u8   status (enum wire_answer_status)
 *      2  u16  number of results              8  u64  number of the request
 *     16  u64  clock of the group when it ran 24  u64  detail; depends on the status
 *     32  results: u8 kind, u8 error, u16 zero, u32 size, u64 number, u64 version, bytes
 */
#ifndef TORC_LIB_WIRE_OP_H
#define TORC_LIB_WIRE_OP_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/levels.h"
#include "lib/base/status.h"

enum {
    WIRE_OP_VERSION = 1,
    WIRE_REQUEST_HEADER_SIZE = 40,
    WIRE_OP_HEADER_SIZE =
        28, /* type condition expiry flags, u16 key, u16 0, u32 value, u64 a, u64 b */
    WIRE_ENTRY_HEADER_SIZE = 16,
    WIRE_ANSWER_HEADER_SIZE = 32,
    WIRE_RESULT_HEADER_SIZE = 24,
    WIRE_KEY_HEADER_SIZE = 10, /* Before each key in the answer to a SCAN: u64 token, u16 size. */
    WIRE_LIMITS_SIZE = 12, /* Size of the value of SETTINGS: the fields of struct wire_limits. */
    /* That size with a history, or with a mark other than that of a restore. The limits are followed by the
     * u32 mark and the fields of struct wire_history. */
    WIRE_LONG_SETTINGS_SIZE = 32,
    WIRE_STRING_SETTINGS_SIZE = 36, /* The same, followed by a u32 string_size_max that is not 0. */
    WIRE_OPS_MAX = 32768,           /* Limit of operations in one request. */
    WIRE_OPS_BASIC_MAX =
        4096, /* The same for a request of libtorc, and for the keys of BITOP and PFCOUNT. */
    WIRE_GROUPS_MAX = 256,       /* Limit of groups whose keys a request that writes may have. */
    WIRE_DATABASE_SET_SIZE = 32, /* A bit for each database, the lowest first. */
    WIRE_CALL_WEIGHT_MAX = 1024, /* Elements that one CALL may touch. */
    WIRE_CALL_WEIGHT_WORK = 32 << 10, /* The work that counts for each: a few paths of pages. */
    WIRE_CALL_AHEAD_SHIFT = 16,       /* See WIRE_OP_SETS_EXPIRY. */
    /* Entries of lower feature levels have 0 as their level. */
    WIRE_ENTRY_LEVEL_MIN = CLUSTER_LEVEL_GUARDS,
};

/* lib/wire/ops.def is the table of the operations, and says what each does. */
enum wire_op_type {
#define OP(name, number, level, effect, answers, shape, how) name = (number),
#include "lib/wire/ops.def"
#undef OP
};

/* Each effect includes the earlier ones. */
enum wire_effect {
    WIRE_READS,
    WIRE_WRITES, /* It may change the state, so it needs a log entry. */
    /* It may create its key or make the value larger. Deletions, and changes of expiry alone, do not:
     * they are still allowed when the disk is nearly full. */
    WIRE_ADDS,
};

/* The result of an operation, unless that is an error or WIRE_OP_RETURN_OLD is set. */
enum wire_answers {
    WIRE_ANSWERS_NOTHING, /* An internal request has no answer. */
    WIRE_ANSWERS_OK,      /* OK; NIL if the condition did not hold. */
    WIRE_ANSWERS_CHANGED, /* INTEGER: 1 if the key was changed, or 0; NIL as for OK. */
    WIRE_ANSWERS_NUMBER,  /* INTEGER. */
    WIRE_ANSWERS_VALUE,   /* BYTES; NIL if the key does not exist. */
    WIRE_ANSWERS_STAT,    /* STAT; NIL if the key does not exist. */
    WIRE_ANSWERS_KEYS,    /* KEYS. */
    WIRE_ANSWERS_REPLY,   /* BYTES: a reply (lib/collection/reply.h). */
};

enum wire_op_kind {
    WIRE_KIND_KEY = 1, /* On a client's key. */
    WIRE_KIND_PAGES,   /* On a client's key, and the pages of its collection. */
    WIRE_KIND_WALK,    /* Visits many keys, so it must be the only operation of its request. */
    WIRE_KIND_FEED,    /* On the leader of a group. It must be the only operation too. */
    WIRE_KIND_TABLE,   /* On a vnode's table of databases. */
    WIRE_KIND_STAGE,   /* On a stage of a long transaction. */
    WIRE_KIND_PATTERN, /* On a pattern of keys. */
    WIRE_KIND_ROUND,   /* A step of a round. */
    /* The leader's own operations. */
    WIRE_KIND_UPKEEP, /* Also in the log of a group that was never used. */
    WIRE_KIND_TXN,    /* A step of a transaction. */
    WIRE_KIND_STEP,   /* Any other. */
};

/* The columns of a row of the table that all modules may read. */
struct wire_op_info {
    const char *name; /* Without WIRE_OP_. */
    uint32_t level;
    enum wire_effect effect;
    enum wire_answers answers;
    enum wire_op_kind kind;
};
/* Returns NULL if no operation has the number. */
const struct wire_op_info *wire_op_info(enum wire_op_type type);

enum wire_condition {
    WIRE_IF_ALWAYS = 0,
    WIRE_IF_ABSENT = 1,
    WIRE_IF_PRESENT = 2,
    WIRE_IF_VERSION = 3, /* a: the version that the key must have. */
    /* The key must have this value. For DELETE and CHECK, it is the operation's value. For PUT, the
     * operation's value has the expected value first, whose size is `a`, and then the new one. */
    WIRE_IF_VALUE = 4,
    /* Only for EXPIRE: NX, XX, GT, LT, and XX with LT in Redis. A key without an expiry counts as
     * one that expires infinitely late. */
    WIRE_IF_NO_EXPIRY = 5,
    WIRE_IF_EXPIRY = 6,
    WIRE_IF_LATER = 7,
    WIRE_IF_EARLIER = 8,
    WIRE_IF_EXPIRY_EARLIER = 9, /* WIRE_IF_EXPIRY and WIRE_IF_EARLIER. */
};

enum wire_expiry_mode {
    WIRE_EXPIRY_NONE = 0,     /* PUT: the key loses any expiry. */
    WIRE_EXPIRY_KEEP = 1,     /* PUT: the key keeps its expiry. */
    WIRE_EXPIRY_RELATIVE = 2, /* b milliseconds (signed) after the operation's tick. */
    WIRE_EXPIRY_ABSOLUTE = 3, /* b is Unix time in milliseconds. */
};

enum wire_op_flags {
    /* PUT, DELETE, EXPIRE, PERSIST: the result has the value and the expiry before the operation,
     * even if the operation changed nothing. CALL: the reply may have elements. */
    WIRE_OP_RETURN_OLD = 1,
    WIRE_OP_BITS = 2, /* BIT_COUNT, BIT_POSITION: a and b count bits, not bytes. */
    /* PUT, SET_RANGES, STORE_ADD, STORE_MORE: the script has removed something before it
     * has added anything, as the worker of a queue does. A nearly full disk takes such a write. */
    WIRE_OP_DRAINS = 2,
    WIRE_OP_ONE = 4, /* BIT_POSITION: look for the first 1. Without this flag, for the first 0. */
    /* BIT_POSITION: b is 0, and the range ends with the value. If all its bits are 1, the first 0
     * is right after the value. Not with BITS. */
    WIRE_OP_NO_END = 8,
    /* Operations on a collection: the sender knows expiring fields and extended streams. Only a FETCH with this
     * flag gets them. Old logs have operations without it. */
    WIRE_OP_FIELDS = 4,
    /* CALL, STORE, with WIRE_OP_FIELDS: it may give a field an expiry. The upper 48 bits of such a CALL's a are
     * the milliseconds by which the group's clock is ahead. The leader sets them. */
    WIRE_OP_SETS_EXPIRY = 8,
    /* STAT, FETCH: the sender knows long strings (lib/collection/long_string.h). Without
     * this flag such a key looks like an ordinary string that is too large to be read. */
    WIRE_OP_LONG = 16,
    /* CALL, from level 24 on: the command is a RANGE (lib/collection/commands/command.h). Beyond the shard's budget it
     * gets WIRE_ERROR_TOO_LARGE. */
    WIRE_OP_RANGE = 16,
    /* From level 24 on, a collection moves to another key of its vnode by two operations with this flag. The DELETE of
     * the old key leaves the pages alone, and the STORE of the new key takes those that its head names. */
    WIRE_OP_MOVES_PAGES = 16,
    /* CALL_WRITE, from level 24 on: an LPUSH or RPUSH without words, as the second operation of its request. It pushes the
     * element that the first one has popped. If it cannot, the shard refuses the whole request as too costly. */
    WIRE_OP_PUSHES_POPPED = 32,
    /* PUT, EXPIRE, SET_RANGES, STORE, from level 24 on: an expiry that has passed on the way becomes the next millisecond.
     * So the key is stored, and its removal publishes `expired`. */
    WIRE_OP_EXPIRES_LATER = 32,
    /* SCAN, COUNT, CLEAR: all databases. SCAN then gives whole keys (lib/base/key.h), not just names. */
    WIRE_OP_ALL_DATABASES = 32,
    /* COUNT with a cover: the result's bytes begin with the set of databases whose keys the walk has passed. */
    WIRE_OP_LIST_DATABASES = 64,
    /* From level 24 on, any operation on a key that answers a value: if its request writes, the request does nothing
     * unless all its values together are within wire_small_values_max. An operation with a wire_op_offset: the
     * request does nothing if all such operations together would add many zeros to their values. */
    WIRE_OP_SMALL = 64,
    /* STAT: the version of an absent key is the group's clock.
     * CHECK: the condition must have held ever since a read that gave the version a, and whose
     * answer counted b swaps. With WIRE_IF_ALWAYS, no databases may have been swapped since. */
    WIRE_OP_WATCH = 128,
};

enum wire_request_flags {
    /* The group's leader made this request itself. Client, number and last time are 0, and the
     * request gets no record and no answer. Leaders refuse such requests from the network. */
    WIRE_REQUEST_INTERNAL = 1,
    /* Only for requests that only read. Without these flags, such a read is linearizable: the
     * leader relies on its lease if the group has leases, and otherwise asks a quorum. */
    WIRE_REQUEST_QUORUM = 2, /* Always ask a quorum, and trust no clock. */
    /* Any replica may answer whose state is certainly not older than the age in this request. The
     * age in milliseconds is in the place of the last time. */
    WIRE_REQUEST_STALE = 4,
    /* As without a flag, but once the request has looked at 64 MiB of values, its further operations
     * get WIRE_ERROR_TOO_LARGE. So it cannot hold up the node. */
    WIRE_REQUEST_BOUNDED = 8,
    /* Beside another flag (level 24): the request passes the parts of rounds that came after its command began. A read
     * still waits for the earlier ones, and a router sets this if it then compares versions. A write has waited for them
     * already: in the leader, or with its router's read of its only key. Decoded, this is `passes_parts`. */
    WIRE_REQUEST_PASSES_PARTS = 16,
    /* Beside any flag of a client (level 24): the router could send these operations in a round. So if the part of a
     * round has one of the keys, the request gets WIRE_BUSY_PART and does not wait. Decoded, it is `avoids_parts`. */
    WIRE_REQUEST_AVOIDS_PARTS = 32,
};

/* A shard keeps the answer to a request that writes for seconds. Small values add little to that. */
enum { WIRE_SMALL_VALUE_SIZE = 256 };
static inline size_t wire_small_values_max(size_t op_count)
{
    return (16 + op_count) * WIRE_SMALL_VALUE_SIZE;
}

/* Each router and each libtorc handle has its own random id. */
struct wire_client_id {
    uint64_t high, low;
};

/* The kinds of the loading mark. Logs store these numbers. */
enum wire_mark {
    WIRE_MARK_RESTORE = 0,
    WIRE_MARK_STANDBY, /* The cluster follows the history of another one. */
    WIRE_MARK_PAUSED,  /* A standby that clients may read. */
    WIRE_MARK_FOLLOWS, /* The cluster follows a live Redis. */
    WIRE_MARK_COUNT,
};

/* While a history is on, each shard keeps a journal of the keys that change. All zero: no history is on. */
struct wire_history {
    uint64_t id;
    uint64_t journal_size_max; /* In bytes, for each replica. */
};

/* The high half of the id of a *loader*: a tool that may use a cluster that has the loading mark.
 * The id is part of every copy of a request, and of every part of a transaction. */
#define WIRE_LOADER_HIGH UINT64_C(0x746f72632d6c6f61)
static inline bool wire_client_is_loader(struct wire_client_id client)
{
    return client.high == WIRE_LOADER_HIGH;
}

struct wire_op {
    enum wire_op_type type;
    enum wire_condition condition;
    enum wire_expiry_mode expiry_mode;
    uint8_t flags;
    uint64_t a, b;
    struct base_bytes key, value; /* Borrowed from the encoded request. */
};

static inline bool wire_op_is_small(const struct wire_op *op)
{
    return op->key.size > 0 && (op->flags & WIRE_OP_SMALL) != 0;
}

static inline bool wire_op_is_range(const struct wire_op *op)
{
    return op->type >= WIRE_OP_CALL_READ && op->type <= WIRE_OP_CALL_ADD &&
           (op->flags & WIRE_OP_RANGE) != 0;
}

static inline bool wire_op_moves_pages(const struct wire_op *op)
{
    return (op->type == WIRE_OP_DELETE || op->type == WIRE_OP_STORE ||
            op->type == WIRE_OP_STORE_ADD) &&
           (op->flags & WIRE_OP_MOVES_PAGES) != 0;
}

static inline bool wire_op_can_expire_later(enum wire_op_type type)
{
    return type == WIRE_OP_PUT || type == WIRE_OP_EXPIRE || type == WIRE_OP_SET_RANGES ||
           type == WIRE_OP_STORE || type == WIRE_OP_STORE_ADD;
}

static inline bool wire_op_expires_later(const struct wire_op *op)
{
    return (op->flags & WIRE_OP_EXPIRES_LATER) != 0 && wire_op_can_expire_later(op->type);
}

static inline bool wire_op_pushes_popped(const struct wire_op *op)
{
    return op->type == WIRE_OP_CALL_WRITE && (op->flags & WIRE_OP_PUSHES_POPPED) != 0;
}

/* Returns the byte at which a SET_BIT or SET_RANGE writes, or 0. A shorter value is first filled with zeros. */
static inline uint64_t wire_op_offset(const struct wire_op *op)
{
    return op->type == WIRE_OP_SET_BIT ? op->a / 8 : op->type == WIRE_OP_SET_RANGE ? op->a : 0;
}

struct wire_request {
    struct wire_client_id client;
    uint64_t number;
    uint64_t last_time;
    uint8_t flags;
    bool passes_parts, avoids_parts;
    uint16_t op_count;
    struct base_bytes ops;     /* The encoded operations. */
    struct base_bytes encoded; /* The whole request. */
};

enum wire_answer_status {
    /* The request ran. Each operation has a result. detail: how often databases were swapped. */
    WIRE_DONE = 1,
    WIRE_CHECK_FAILED, /* A CHECK failed, so nothing was changed. Final. detail: its index. */
    /* This copy of the request came after its last time, and did nothing. detail: 0, or enum wire_late_detail. */
    WIRE_TOO_LATE,
    /* The group does not own a key. detail: vnode << 32 | group that owns it, or 0. */
    WIRE_MOVED,
    WIRE_NOT_LEADER, /* Not proposed. detail: the node that probably leads, or 0. */
    WIRE_BUSY,       /* This copy did nothing, because a limit is reached. */
    /* Not executed, because the request is invalid or too costly. detail: enum torc_status. */
    WIRE_REFUSED,
    /* The leader lost its leadership, and the outcome is unknown. Retry with the same number. */
    WIRE_NO_ANSWER,
    /* Not proposed. The last time is so far ahead of the group's clock that the group would not
     * keep the record until then. Send the same request again later. detail: 0, or WIRE_NO_TIME. */
    WIRE_TOO_EARLY,
    /* Answers no request, and has the number 0: a collection was written for which the router has sent
     * LISTEN. detail: the token of its key. In place of the clock: the longest wait (wire_waited_ms). */
    WIRE_WAKE,
};

/* No pop gives way to a client that has waited less, so neither side keeps track of such a wait. */
enum { WIRE_LONG_WAIT_MS = 50 };

/* Reads how long a client has waited for a key. An older leader has a clock or an expiry there, and so has a LISTEN
 * that went through the log. Both are far larger than any wait. */
static inline uint64_t wire_waited_ms(uint64_t number)
{
    return number <= UINT32_MAX ? number : 0;
}

enum {
    /* The detail of WIRE_TOO_EARLY for a request that sets an expiry, while the leader does not know the
     * time. The leader takes other requests. Lower details mean nothing. */
    WIRE_NO_TIME = 1 << 16,
    WIRE_NO_TIME_TEXT_SIZE = 192, /* Room for `no_time` of a Reply, with its NUL. */
};

/* Details of WIRE_BUSY which say that the leader takes requests on other keys. Other details are
 * below these, and mean nothing. */
enum wire_busy_detail {
    WIRE_BUSY_KEY = 1 << 16, /* The key is locked or moves, and the request cannot wait for it. */
    WIRE_BUSY_STUCK,         /* The same, and the key has been locked for a second or more. */
    WIRE_BUSY_PART,          /* See WIRE_REQUEST_AVOIDS_PARTS. */
};

/* Details of WIRE_TOO_LATE which say what has become of the other copies. Without one, a further copy may get one. */
enum wire_late_detail {
    WIRE_LATE_NEVER_RAN = 1 << 16, /* No copy has run, and none will. */
    WIRE_LATE_FORGOTTEN,           /* The leader no longer knows. */
};

/* Why a part of a long transaction has failed: the high half of the detail of WIRE_CHECK_FAILED. */
enum wire_part_failure {
    WIRE_PART_CHECK,
    WIRE_PART_MOVED, /* Another group owns the operation's key. The stage is as before. */
    WIRE_PART_AGAIN, /* The transaction must abort its stages, and begin new ones after a pause. */
};

/* The detail of WIRE_REFUSED for a request that costs too much. The group records this refusal, so no
 * other copy runs. Older routers see only the low half. */
#define WIRE_REFUSED_COSTLY (UINT64_C(1) << 32 | TORC_TOO_LARGE)

enum wire_result_kind {
    WIRE_RESULT_NIL = 1, /* The key is absent, or the condition did not hold. */
    WIRE_RESULT_OK,      /* Done, without a value. */
    WIRE_RESULT_INTEGER, /* number, signed. */
    WIRE_RESULT_BYTES,   /* bytes; number: expiry in Unix milliseconds, 0 = none. */
    WIRE_RESULT_STAT,    /* number: expiry or 0; bytes: u64 summary (lib/base/type.h). */
    WIRE_RESULT_KEYS,    /* SCAN COUNT CLEAR: number: next token, 0 = end of the ring;
                            bytes: SCAN: (u64 token, u16 size, key)*, else u64 count;
                            version: COUNT: wire_expiring. */
    WIRE_RESULT_ERROR,   /* error: enum wire_error. This operation changed nothing. */
    WIRE_RESULT_COLLECTION, /* FETCH: number: expiry or 0; bytes: a bundle (lib/collection/bundle.h). */
    /* FETCH_RANGES: number: expiry or 0; bytes: u32 size of the string, then contents (lib/wire/ranges.h). */
    WIRE_RESULT_RANGES,
};

enum wire_error {
    WIRE_ERROR_NOT_INTEGER = 1, /* The value is not an integer or out of range. */
    WIRE_ERROR_OVERFLOW,        /* The sum would leave 64 bits. */
    WIRE_ERROR_TOO_LARGE,       /* The value would exceed the limit. */
    WIRE_ERROR_INVALID_EXPIRY,  /* The time is out of range. */
    WIRE_ERROR_NOT_DECIMAL,     /* The value or the increment is not a decimal number. */
    WIRE_ERROR_INFINITE,        /* The sum has too many digits. */
    WIRE_ERROR_DAMAGED, /* Only for ON_PAGES: the operation or its collection does not decode. */
    /* The key is a collection. number: its summary. Older routers know no further errors, so this one
     * travels as TOO_LARGE, with a version that no key has. */
    WIRE_ERROR_WRONG_TYPE,
    /* Only for HLL_ADD. */
    WIRE_ERROR_NOT_HLL,     /* The string is no HyperLogLog. */
    WIRE_ERROR_HLL_DAMAGED, /* It begins as one, but its registers do not decode. */
    /* These two travel as TOO_LARGE too, and have no version. */
    WIRE_ERROR_LONG_STRING,  /* The operation needs more than value_size_max of a long string. */
    WIRE_ERROR_STRING_LIMIT, /* The string would exceed string_size_max. */
};

struct wire_result {
    enum wire_result_kind kind;
    enum wire_error error;
    uint64_t number;
    /* Version of the key after the operation. Absent keys have that of their vnode's last
     * delete. */
    uint64_t version;
    struct base_bytes bytes;
};

/* Packs the number of keys that expire, and their average time to live, into one number of a
 * COUNT's result. Routers of the first release accept only a result of this size. */
enum { WIRE_EXPIRING_BITS = 17 };
static inline uint64_t wire_expiring(uint64_t count, uint64_t ttl_ms)
{
    return ttl_ms << WIRE_EXPIRING_BITS | count;
}
static inline uint64_t wire_expiring_count(uint64_t expiring)
{
    return expiring & ((1 << WIRE_EXPIRING_BITS) - 1);
}
static inline uint64_t wire_expiring_ttl_ms(uint64_t expiring)
{
    return expiring >> WIRE_EXPIRING_BITS;
}

struct wire_answer {
    enum wire_answer_status status;
    uint16_t result_count;
    uint64_t number;
    uint64_t clock;
    uint64_t detail;
    struct base_bytes results;
    struct base_bytes encoded;
};

/* ---- Limits ---- */

/* The most work of one request in one group, in bytes of values (docs/use/limits.md). Replicas
 * apply entries by these numbers, so other ones need a new feature level. */
enum {
    /* Read from the store, searched, or filled with zeros. Leaves room for the checks of a
     * transaction that has read 256 MiB. */
    WIRE_REQUEST_TOUCHED_MAX = 288 << 20,
    WIRE_REQUEST_PATCHED_MAX = 64 << 20, /* Changed in part, and so written again as a whole. */
};

/* The cluster map has these limits (docs/use/limits.md). */
struct wire_limits {
    uint32_t key_size_max;     /* Default: 4096. */
    uint32_t value_size_max;   /* Default: 8 MiB. */
    uint32_t request_size_max; /* Also limits the keys and values in one answer. */
};

enum {
    WIRE_VALUE_SIZE_DEFAULT = 8 << 20,
    WIRE_STRING_SIZE_MAX = 512 << 20, /* As in Redis. */
};

/* Returns the length to which commands on bits and ranges may grow a string. `chosen` is the operator's
 * string_size_max, or 0. An operator who has only lowered value_size_max wants no longer strings either. */
static inline uint32_t wire_string_size_max(const struct wire_limits *limits, uint32_t chosen,
                                            uint32_t level)
{
    if (chosen == 0 && limits->value_size_max >= WIRE_VALUE_SIZE_DEFAULT)
        chosen = WIRE_STRING_SIZE_MAX;
    return level >= CLUSTER_LEVEL_COSTS && chosen > limits->value_size_max ? chosen
                                                                           : limits->value_size_max;
}

/* ---- Reading ---- */

/*
 * Checks the first request in `bytes` completely: its sizes, its operations with their types and
 * conditions, and the limits. Other bytes may follow it. TORC_MALFORMED: the request is invalid.
 * TORC_TOO_LARGE: a key, a value or the whole request exceeds `limits`.
 */
enum torc_status wire_request_read(struct base_bytes bytes, const struct wire_limits *limits,
                                   struct wire_request *ret_request) TORC_MUST_CHECK;
/* Returns the first request in `bytes` without checking it again. wire_request_read must have accepted it. */
struct wire_request wire_request_reread(struct base_bytes bytes);
/* Returns the size of the first request in `bytes`, which wire_request_read must have accepted. */
static inline size_t wire_request_size(struct base_bytes bytes)
{
    return base_get_le32(bytes.data + 4);
}

/* Returns the next operation of a request that wire_request_read has accepted. *cursor starts at 0.
 * Returns false at the end. Aborts if the request is invalid. */
bool wire_op_next(const struct wire_request *request, size_t *cursor, struct wire_op *ret_op);

/* Return true if an operation may change the state. Such a request needs a log entry. */
bool wire_request_writes(const struct wire_request *request);
bool wire_op_writes(enum wire_op_type type);
/* Returns true if the operation's result has a value, which takes room in the answer. */
bool wire_op_answers_value(const struct wire_op *op);
/* Whether a request may make the data larger. The less room the disks have, the less is allowed. */
enum wire_growth {
    WIRE_GROWTH_NONE,
    WIRE_GROWTH_DRAINING, /* All operations with the effect WIRE_ADDS have WIRE_OP_DRAINS. */
    WIRE_GROWTH_ANY,
};
enum wire_growth wire_op_growth(const struct wire_op *op);
enum wire_growth wire_request_growth(const struct wire_request *request);
/* Returns true if the request is a part of a long transaction. */
static inline bool wire_request_is_staged(const struct wire_request *request)
{
    return request->ops.data[0] == WIRE_OP_STAGE;
}
/* Returns true if an operation gives a key or a field an expiry. Times up to 0 only delete the key, and those from
 * BASE_HLC_NEVER_MS on never come, so neither count. */
bool wire_request_sets_expiry(const struct wire_request *request);
/* Returns true if all nodes of a cluster at this feature level know the request's operations. */
bool wire_request_fits_level(const struct wire_request *request, uint32_t level);

/* Reads a log entry, but not the requests in it. TORC_MALFORMED: the entry is invalid. */
struct wire_entry {
    uint64_t clock;
    uint8_t level; /* The feature level of the leader's map. 0: below WIRE_ENTRY_LEVEL_MIN. */
    uint64_t records_bytes_max; /* The leader's limit of the request records. 0: none. */
    uint32_t request_count;
    struct base_bytes requests; /* Read each of them with wire_request_read. */
};
enum torc_status wire_entry_read(struct base_bytes bytes,
                                 struct wire_entry *ret_entry) TORC_MUST_CHECK;

/* Checks the first answer in `bytes` completely, except for the keys in a result: wire_key_next
 * checks those. Other bytes may follow the answer. Only WIRE_DONE has results. TORC_MALFORMED: the
 * answer is invalid. */
enum torc_status wire_answer_read(struct base_bytes bytes,
                                  struct wire_answer *ret_answer) TORC_MUST_CHECK;
/* Returns the status of an answer that this process made itself, and so need not check. */
static inline enum wire_answer_status wire_answer_status_of(struct base_bytes answer)
{
    return (enum wire_answer_status)answer.data[1];
}
/* Returns the next result of an answer that wire_answer_read has accepted, as wire_op_next does. */
bool wire_result_next(const struct wire_answer *answer, size_t *cursor,
                      struct wire_result *ret_result);
/* Returns the next key in the result of a SCAN. *cursor starts at 0. TORC_NOT_FOUND: there are no
 * more keys. TORC_MALFORMED: the bytes are invalid. */
enum torc_status wire_key_next(struct base_bytes keys, size_t *cursor, uint64_t *ret_token,
                               struct base_bytes *ret_key) TORC_MUST_CHECK;

/* ---- Writing into the caller's memory. The *_size functions return the exact size. ---- */

size_t wire_op_size(const struct wire_op *op);
/* Returns a write that changes nothing, since no key has its version. A request that only reads
 * goes through the log with it, and takes locks if it spans groups. */
static inline struct wire_op wire_op_empty_write(struct base_bytes key)
{
    return (struct wire_op){
        .type = WIRE_OP_DELETE, .condition = WIRE_IF_VERSION, .a = UINT64_MAX, .key = key};
}
/* Writes the header of a request. Write each operation after it with wire_op_write, then call
 * wire_request_end, which sets the count and the size. Each function returns the number of bytes
 * written, and aborts if the capacity is too small. */
size_t wire_request_begin(uint8_t *at, size_t capacity, struct wire_client_id client,
                          uint64_t number, uint64_t last_time, uint8_t flags);
/* Does not copy a key or a value that is already at its place in the request. */
size_t wire_op_write(uint8_t *at, size_t capacity, const struct wire_op *op);
void wire_request_end(uint8_t *request, size_t size, uint16_t op_count);
/* Never change a request after it was first sent: all copies must have the same bytes. */

size_t wire_entry_begin(uint8_t *at, size_t capacity, uint64_t clock, uint32_t request_count);
/* Puts the feature level into an entry that has begun, unless older versions run that level. */
void wire_entry_set_level(uint8_t *entry, uint32_t level);
/* Puts the limit of the request records into an entry, if that names a level. Rounds it down to ten
 * significant bits. */
void wire_entry_set_records_max(uint8_t *entry, uint64_t bytes_max);

size_t wire_answer_begin(uint8_t *at, size_t capacity, enum wire_answer_status status,
                         uint64_t number, uint64_t clock, uint64_t detail);
size_t wire_result_size(const struct wire_result *result);
size_t wire_result_write(uint8_t *at, size_t capacity, const struct wire_result *result);
void wire_answer_end(uint8_t *answer, size_t size, uint16_t result_count);
size_t wire_key_write(uint8_t *at, size_t capacity, uint64_t token, struct base_bytes key);

#endif /* TORC_LIB_WIRE_OP_H */
