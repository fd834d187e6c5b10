#include "lib/wire/op.h"

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/version.h"
#include "lib/wire/cover.h"
#include "lib/wire/ranges.h"
#include "lib/wire/round.h"
#include "lib/wire/scan.h"

/* ---- The table of operations ---- */

/* The bits of a shape. lib/wire/ops.def says what they mean. */
#define FLAGS(flags)  (flags)
#define IF(condition) (1 << 8 << (condition))
#define MODE(mode)    (1 << 20 << (mode))
enum {
    IF_STATE = IF(WIRE_IF_ABSENT) | IF(WIRE_IF_PRESENT) | IF(WIRE_IF_VERSION) | IF(WIRE_IF_VALUE),
    IF_EXPIRY = IF(WIRE_IF_NO_EXPIRY) | IF(WIRE_IF_EXPIRY) | IF(WIRE_IF_LATER) |
                IF(WIRE_IF_EARLIER) | IF(WIRE_IF_EXPIRY_EARLIER),
    TIMED = MODE(WIRE_EXPIRY_RELATIVE) | MODE(WIRE_EXPIRY_ABSOLUTE),
    KEEP = MODE(WIRE_EXPIRY_KEEP),
    FIELDS = FLAGS(WIRE_OP_FIELDS | WIRE_OP_SETS_EXPIRY),
    KEY = 1 << 24,
    VALUE = 1 << 25, /* It may be empty. Without this bit, only a condition may bring a value. */
    A = 1 << 26,     /* Without this bit, only WIRE_IF_VERSION may bring a. */
    B = 1 << 27,     /* Without this bit, only a TIMED mode may bring b. */
};

struct op_row {
    struct wire_op_info info;
    int shape;
};

#define LEVEL(name)                        CLUSTER_LEVEL_##name
#define ANSWERS(what)                      WIRE_ANSWERS_##what
#define BITS_OF_SHAPE(bits, rule)          (IF(WIRE_IF_ALWAYS) | MODE(WIRE_EXPIRY_NONE) | (bits))
#define KIND_OF_ON_KEY(use, cost, run)     WIRE_KIND_KEY
#define KIND_OF_ON_PAGES()                 WIRE_KIND_PAGES
#define KIND_OF_ON_GROUP(kind, run)        WIRE_KIND_##kind
#define KIND_OF_BY_LEADER(kind, fits, run) WIRE_KIND_##kind

static const struct op_row rows[] = {
#define OP(name, number, level, effect, answers, shape, how)                                       \
    [name] = {{&#name[sizeof("WIRE_OP_") - 1], level, WIRE_##effect, answers, KIND_OF_##how},      \
              BITS_OF_##shape},
#include "lib/wire/ops.def"
#undef OP
};

#define OP(name, number, level, effect, answers, shape, how)                                       \
    static_assert((number) > 0 && (number) <= UINT8_MAX, #name ": its number must fit a byte");    \
    static_assert((level) <= TORC_LEVEL_MAX, #name ": raise TORC_LEVEL_MAX to its level");
#include "lib/wire/ops.def"
#undef OP

const struct wire_op_info *wire_op_info(enum wire_op_type type)
{
    bool exists = (unsigned)type < sizeof(rows) / sizeof(rows[0]) && rows[type].shape != 0;
    return exists ? &rows[type].info : NULL;
}

/* The same for a type that must be one of the table. */
static const struct wire_op_info *info_of(enum wire_op_type type)
{
    const struct wire_op_info *info = wire_op_info(type);
    TORC_ASSERT(info != NULL);
    return info;
}

static bool is_leaders(const struct wire_op *op)
{
    return info_of(op->type)->kind >= WIRE_KIND_UPKEEP;
}

bool wire_op_writes(enum wire_op_type type)
{
    return info_of(type)->effect >= WIRE_WRITES;
}

static bool check_is_valid(const struct wire_op *op)
{
    if (op->flags == WIRE_OP_WATCH)
        return op->condition != WIRE_IF_PRESENT && op->condition != WIRE_IF_VALUE;
    return op->condition == WIRE_IF_VERSION ||
           (op->condition != WIRE_IF_ALWAYS && op->a == 0 && op->b == 0);
}

static bool walk_is_valid(const struct wire_op *op)
{
    if (op->type != WIRE_OP_SCAN || op->value.size < WIRE_SCAN_HEAD_SIZE)
        return op->b > 0 && op->value.size <= (op->type == WIRE_OP_SCAN ? 2U : 1U);
    struct wire_scan scan = wire_scan_read(op);
    return op->b > 0 && (op->flags & WIRE_OP_ALL_DATABASES) == 0 && scan.end % 2 == 0 &&
           (scan.end == 0 || scan.end > op->a) && scan.prefix.size <= WIRE_SCAN_PREFIX_MAX;
}

static bool names_stage(const struct wire_op *op)
{
    return base_key_read(op->key).kind == BASE_KEY_STAGE;
}

static bool round_step_is_valid(const struct wire_op *op)
{
    if (op->a == 0 || op->a > UINT32_MAX || op->b == 0)
        return false;
    if (op->type == WIRE_OP_ROUND_PREPARE)
        return wire_round_prepare_read(op->value, &(struct wire_round_prepare){0});
    if (op->type == WIRE_OP_ROUND_DECIDE)
        return wire_round_decision_read(op->value, &(struct wire_round_decision){0});
    return wire_round_commit_read(op->value, &(uint32_t){0}, &(struct base_bytes){0});
}

/* Evaluates the rule of the operation's shape. Two rows with one number do not compile here. */
static bool op_meets_rule(const struct wire_op *op)
{
    switch (op->type) {
#define RULE_OF_SHAPE(bits, rule) (rule)
#define OP(name, number, level, effect, answers, shape, how)                                       \
    case name:                                                                                     \
        return RULE_OF_##shape;
#include "lib/wire/ops.def"
#undef OP
    }
    return false;
}

/* ---- Reading: operations ---- */

/* Reads the fields of an operation. The caller has checked that the operation is complete.
 * Inlined, the fields stay in registers. Otherwise the caller stalls when it copies them. */
__attribute__((always_inline)) static inline struct wire_op op_fields(const uint8_t *at)
{
    struct wire_op op = {
        .type = (enum wire_op_type)at[0],
        .condition = (enum wire_condition)at[1],
        .expiry_mode = (enum wire_expiry_mode)at[2],
        .flags = at[3],
        .a = base_get_le64(at + 12),
        .b = base_get_le64(at + 20),
    };
    size_t key_size = base_get_le16(at + 4);
    op.key = base_bytes_of(at + WIRE_OP_HEADER_SIZE, key_size);
    op.value = base_bytes_of(at + WIRE_OP_HEADER_SIZE + key_size, base_get_le32(at + 8));
    return op;
}

/* Returns true if the fields and sizes are valid for this type. */
static bool op_fits(const struct wire_op *op)
{
    if (wire_op_info(op->type) == NULL)
        return false;
    int shape = rows[op->type].shape;
    if (wire_op_is_small(op) && (wire_op_answers_value(op) || wire_op_offset(op) > 0))
        shape |= WIRE_OP_SMALL;
    if (wire_op_can_expire_later(op->type))
        shape |= WIRE_OP_EXPIRES_LATER;
    if ((unsigned)op->condition > WIRE_IF_EXPIRY_EARLIER || (shape & IF(op->condition)) == 0)
        return false;
    if ((unsigned)op->expiry_mode > WIRE_EXPIRY_ABSOLUTE || (shape & MODE(op->expiry_mode)) == 0)
        return false;
    if ((op->flags & ~shape) != 0 || (op->key.size > 0) != ((shape & KEY) != 0))
        return false;
    if (op->value.size > 0 && (shape & VALUE) == 0 && op->condition != WIRE_IF_VALUE)
        return false;
    if (op->a != 0 && (shape & A) == 0 && op->condition != WIRE_IF_VERSION)
        return false;
    if (op->b != 0 && (shape & B) == 0 && (MODE(op->expiry_mode) & TIMED) == 0)
        return false;
    return op_meets_rule(op);
}

static bool op_within(const struct wire_op *op, const struct wire_limits *limits)
{
    if (op->key.size > limits->key_size_max && info_of(op->type)->kind != WIRE_KIND_TABLE &&
        info_of(op->type)->kind != WIRE_KIND_STAGE &&
        info_of(op->type)->kind != WIRE_KIND_PATTERN &&
        base_key_read(op->key).name.size > limits->key_size_max)
        return false;
    /* Only the size of the request limits these. They are not values of a client. */
    if (is_leaders(op) || info_of(op->type)->kind == WIRE_KIND_PAGES || op->type == WIRE_OP_LOAD ||
        op->type == WIRE_OP_SET_RANGES || op->type == WIRE_OP_FLUSH ||
        info_of(op->type)->kind == WIRE_KIND_ROUND)
        return true;
    if (op->condition == WIRE_IF_VALUE && (rows[op->type].shape & VALUE) != 0)
        return op->a <= limits->value_size_max && op->value.size - op->a <= limits->value_size_max;
    return op->value.size <= limits->value_size_max;
}

/* Checks the first operation in `bytes`. Returns its size in *ret_size. */
static enum torc_status op_check(struct base_bytes bytes, const struct wire_limits *limits,
                                 struct wire_op *ret_op, size_t *ret_size)
{
    if (bytes.size < WIRE_OP_HEADER_SIZE || base_get_le16(bytes.data + 6) != 0)
        return TORC_MALFORMED;
    size_t size =
        WIRE_OP_HEADER_SIZE + (size_t)base_get_le16(bytes.data + 4) + base_get_le32(bytes.data + 8);
    if (size > bytes.size)
        return TORC_MALFORMED;
    struct wire_op op = op_fields(bytes.data);
    if (!op_fits(&op))
        return TORC_MALFORMED;
    if (!op_within(&op, limits))
        return TORC_TOO_LARGE;
    *ret_op = op;
    *ret_size = size;
    return TORC_OK;
}

/* ---- Reading: requests and entries ---- */

/* Returns the number of operations that a request must have which begins with this step. */
static size_t round_op_count(const struct wire_op *step)
{
    return step->type == WIRE_OP_ROUND_PREPARE
               ? 1 + (step->value.size - WIRE_ROUND_PREPARE_HEAD_SIZE) / 2
               : 1;
}

static enum torc_status request_ops_check(const struct wire_request *request,
                                          const struct wire_limits *limits)
{
    bool internal = (request->flags & WIRE_REQUEST_INTERNAL) != 0;
    size_t cursor = 0;
    for (uint16_t i = 0; i < request->op_count; i++) {
        struct wire_op op;
        size_t size;
        struct base_bytes rest =
            base_bytes_of(request->ops.data + cursor, request->ops.size - cursor);
        enum torc_status status = op_check(rest, limits, &op, &size);
        if (status != TORC_OK)
            return status;
        if (is_leaders(&op) != internal)
            return TORC_MALFORMED;
        enum wire_op_kind kind = info_of(op.type)->kind;
        if ((kind == WIRE_KIND_WALK || kind == WIRE_KIND_FEED) && request->op_count != 1)
            return TORC_MALFORMED;
        if (kind == WIRE_KIND_ROUND && (i > 0 || request->op_count != round_op_count(&op)))
            return TORC_MALFORMED;
        cursor += size;
    }
    return cursor == request->ops.size ? TORC_OK : TORC_MALFORMED;
}

/* A request may have only one flag, and only reads may have QUORUM, STALE or BOUNDED. */
static bool request_flags_fit(const struct wire_request *request)
{
    if (request->passes_parts &&
        (request->flags & (WIRE_REQUEST_INTERNAL | WIRE_REQUEST_STALE)) != 0)
        return false;
    switch (request->flags) {
    case 0:
    case WIRE_REQUEST_INTERNAL:
        return true;
    case WIRE_REQUEST_QUORUM:
    case WIRE_REQUEST_STALE:
    case WIRE_REQUEST_BOUNDED:
        return !wire_request_writes(request);
    default:
        return false;
    }
}

/* An internal request has no client, so it can never use the id of a real client. */
static bool request_identity_fits(const struct wire_request *request)
{
    if ((request->flags & WIRE_REQUEST_INTERNAL) == 0)
        return true;
    return request->client.high == 0 && request->client.low == 0 && request->number == 0 &&
           request->last_time == 0;
}

static inline struct wire_request request_fields(struct base_bytes bytes, uint32_t size)
{
    return (struct wire_request){
        .client = {base_get_le64(bytes.data + 8), base_get_le64(bytes.data + 16)},
        .number = base_get_le64(bytes.data + 24),
        .last_time = base_get_le64(bytes.data + 32),
        .flags = bytes.data[1] & (uint8_t) ~(WIRE_REQUEST_PASSES_PARTS | WIRE_REQUEST_AVOIDS_PARTS),
        .passes_parts = (bytes.data[1] & WIRE_REQUEST_PASSES_PARTS) != 0,
        .avoids_parts = (bytes.data[1] & WIRE_REQUEST_AVOIDS_PARTS) != 0,
        .op_count = base_get_le16(bytes.data + 2),
        .ops =
            base_bytes_of(bytes.data + WIRE_REQUEST_HEADER_SIZE, size - WIRE_REQUEST_HEADER_SIZE),
        .encoded = base_bytes_of(bytes.data, size),
    };
}

struct wire_request wire_request_reread(struct base_bytes bytes)
{
    TORC_ASSERT(bytes.size >= WIRE_REQUEST_HEADER_SIZE);
    uint32_t size = base_get_le32(bytes.data + 4);
    TORC_ASSERT(size >= WIRE_REQUEST_HEADER_SIZE && size <= bytes.size);
    return request_fields(bytes, size);
}

enum torc_status wire_request_read(struct base_bytes bytes, const struct wire_limits *limits,
                                   struct wire_request *ret_request)
{
    TORC_ASSERT(limits != NULL);
    if (bytes.size < WIRE_REQUEST_HEADER_SIZE || bytes.data[0] != WIRE_OP_VERSION)
        return TORC_MALFORMED;
    uint32_t size = base_get_le32(bytes.data + 4);
    if (size < WIRE_REQUEST_HEADER_SIZE)
        return TORC_MALFORMED;
    if (size > limits->request_size_max)
        return TORC_TOO_LARGE;
    if (size > bytes.size)
        return TORC_MALFORMED;
    struct wire_request request = request_fields(bytes, size);
    if (!request_identity_fits(&request))
        return TORC_MALFORMED;
    if (request.op_count == 0 || request.op_count > WIRE_OPS_MAX)
        return TORC_MALFORMED;
    enum torc_status status = request_ops_check(&request, limits);
    if (status == TORC_OK && !request_flags_fit(&request))
        status = TORC_MALFORMED;
    if (status == TORC_OK)
        *ret_request = request;
    TORC_ASSERT(status == TORC_OK || status == TORC_MALFORMED || status == TORC_TOO_LARGE);
    return status;
}

bool wire_op_next(const struct wire_request *request, size_t *cursor, struct wire_op *ret_op)
{
    TORC_ASSERT(*cursor <= request->ops.size);
    if (*cursor == request->ops.size)
        return false;
    TORC_ASSERT(request->ops.size - *cursor >= WIRE_OP_HEADER_SIZE);
    struct wire_op op = op_fields(request->ops.data + *cursor);
    size_t size = wire_op_size(&op);
    TORC_ASSERT(size <= request->ops.size - *cursor);
    *cursor += size;
    *ret_op = op;
    return true;
}

bool wire_request_writes(const struct wire_request *request)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (wire_op_writes(op.type))
            return true;
    }
    return false;
}

enum wire_growth wire_op_growth(const struct wire_op *op)
{
    if (info_of(op->type)->effect == WIRE_ADDS || (op->type == WIRE_OP_LOAD && op->b != 0))
        return info_of(op->type)->effect == WIRE_ADDS && (op->flags & WIRE_OP_DRAINS) != 0
                   ? WIRE_GROWTH_DRAINING
                   : WIRE_GROWTH_ANY;
    return WIRE_GROWTH_NONE;
}

enum wire_growth wire_request_growth(const struct wire_request *request)
{
    enum wire_growth growth = WIRE_GROWTH_NONE;
    struct wire_op op;
    for (size_t cursor = 0; growth != WIRE_GROWTH_ANY && wire_op_next(request, &cursor, &op);) {
        enum wire_growth of_op = wire_op_growth(&op);
        growth = of_op > growth ? of_op : growth;
    }
    return growth;
}

bool wire_request_sets_expiry(const struct wire_request *request)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.expiry_mode >= WIRE_EXPIRY_RELATIVE && op.b != 0 && op.b < BASE_HLC_NEVER_MS)
            return true;
        if ((op.flags & WIRE_OP_SETS_EXPIRY) != 0 && info_of(op.type)->kind == WIRE_KIND_PAGES)
            return true;
    }
    return false;
}

bool wire_op_answers_value(const struct wire_op *op)
{
    return info_of(op->type)->answers == WIRE_ANSWERS_VALUE ||
           (op->flags & WIRE_OP_RETURN_OLD) != 0;
}

/* ---- Feature levels ---- */

bool wire_request_fits_level(const struct wire_request *request, uint32_t level)
{
    struct wire_op op;
    for (size_t cursor = 0; level < TORC_LEVEL_MAX && wire_op_next(request, &cursor, &op);) {
        bool tells_wait = op.type == WIRE_OP_LISTEN && (op.a | op.b) != 0;
        uint32_t needed = wire_op_is_small(&op) || wire_op_is_range(&op) ||
                                  wire_op_moves_pages(&op) || wire_op_pushes_popped(&op) ||
                                  wire_op_expires_later(&op) || tells_wait
                              ? CLUSTER_LEVEL_SAFE
                              : info_of(op.type)->level;
        if (needed > TORC_LEVEL_MIN && needed > level) /* A node without a map has the level 0. */
            return false;
    }
    return true;
}

enum { RECORDS_MAX_BITS = 10 };

static uint16_t records_max_pack(uint64_t bytes)
{
    unsigned shift = 0;
    while (bytes >> shift >> RECORDS_MAX_BITS != 0)
        shift++;
    return (uint16_t)(shift << RECORDS_MAX_BITS | bytes >> shift);
}

static uint64_t records_max_unpack(uint16_t packed)
{
    return (uint64_t)(packed & ((1U << RECORDS_MAX_BITS) - 1)) << (packed >> RECORDS_MAX_BITS);
}

enum torc_status wire_entry_read(struct base_bytes bytes, struct wire_entry *ret_entry)
{
    if (bytes.size < WIRE_ENTRY_HEADER_SIZE || bytes.data[0] != WIRE_OP_VERSION)
        return TORC_MALFORMED;
    uint8_t level = bytes.data[1];
    uint16_t packed = base_get_le16(bytes.data + 2);
    if ((level != 0 && level < WIRE_ENTRY_LEVEL_MIN) || level > TORC_LEVEL_MAX ||
        packed != (level == 0 ? 0 : records_max_pack(records_max_unpack(packed))))
        return TORC_MALFORMED;
    struct wire_entry entry = {
        .clock = base_get_le64(bytes.data + 8),
        .level = level,
        .records_bytes_max = records_max_unpack(packed),
        .request_count = base_get_le32(bytes.data + 4),
        .requests =
            base_bytes_of(bytes.data + WIRE_ENTRY_HEADER_SIZE, bytes.size - WIRE_ENTRY_HEADER_SIZE),
    };
    size_t request_size_min = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE;
    if (entry.request_count == 0 || entry.request_count > entry.requests.size / request_size_min)
        return TORC_MALFORMED;
    *ret_entry = entry;
    return TORC_OK;
}

/* ---- Reading: answers ---- */

/* The version of a WRONG_TYPE has these bits, and the top byte of the summary. */
#define WRONG_TYPE_MARK (UINT64_MAX << 9)
/* That of an error about a long string has these bits, and the error. */
#define STRING_ERROR_MARK (UINT64_MAX << 10)

static bool is_string_error(uint64_t error)
{
    return error == WIRE_ERROR_LONG_STRING || error == WIRE_ERROR_STRING_LIMIT;
}

static struct wire_result result_fields(const uint8_t *at)
{
    struct wire_result result = {
        .kind = (enum wire_result_kind)at[0],
        .error = (enum wire_error)at[1],
        .number = base_get_le64(at + 8),
        .version = base_get_le64(at + 16),
        .bytes = base_bytes_of(at + WIRE_RESULT_HEADER_SIZE, base_get_le32(at + 4)),
    };
    if (result.error == WIRE_ERROR_TOO_LARGE && result.version >> 8 == WRONG_TYPE_MARK >> 8)
        return (struct wire_result){.kind = result.kind,
                                    .error = WIRE_ERROR_WRONG_TYPE,
                                    .number = result.version << 56,
                                    .bytes = result.bytes};
    if (result.error == WIRE_ERROR_TOO_LARGE &&
        is_string_error(result.version ^ STRING_ERROR_MARK)) {
        result.error = (enum wire_error)(result.version ^ STRING_ERROR_MARK);
        result.version = 0;
    }
    return result;
}

static bool result_fits(const struct wire_result *result)
{
    if ((unsigned)result->kind < WIRE_RESULT_NIL || (unsigned)result->kind > WIRE_RESULT_RANGES)
        return false;
    if (result->kind == WIRE_RESULT_ERROR) {
        if ((unsigned)result->error < WIRE_ERROR_NOT_INTEGER ||
            (unsigned)result->error > WIRE_ERROR_STRING_LIMIT)
            return false;
    } else if ((unsigned)result->error != 0) {
        return false;
    }
    switch (result->kind) {
    case WIRE_RESULT_NIL:
    case WIRE_RESULT_OK:
    case WIRE_RESULT_ERROR:
        return result->bytes.size == 0 &&
               (result->number == 0 || result->error == WIRE_ERROR_WRONG_TYPE);
    case WIRE_RESULT_INTEGER:
        return result->bytes.size == 0;
    case WIRE_RESULT_STAT:
        return result->bytes.size == sizeof(uint64_t);
    case WIRE_RESULT_RANGES:
        return result->bytes.size >= WIRE_RANGES_TOTAL_SIZE;
    case WIRE_RESULT_BYTES:
    case WIRE_RESULT_KEYS:
    case WIRE_RESULT_COLLECTION:
        return true;
    }
    return false;
}

static enum torc_status answer_results_check(const struct wire_answer *answer)
{
    size_t cursor = 0;
    for (uint16_t i = 0; i < answer->result_count; i++) {
        const uint8_t *at = answer->results.data + cursor;
        size_t rest = answer->results.size - cursor;
        if (rest < WIRE_RESULT_HEADER_SIZE || at[1] == WIRE_ERROR_WRONG_TYPE ||
            is_string_error(at[1]) || base_get_le16(at + 2) != 0)
            return TORC_MALFORMED;
        if (base_get_le32(at + 4) > rest - WIRE_RESULT_HEADER_SIZE)
            return TORC_MALFORMED;
        struct wire_result result = result_fields(at);
        if (!result_fits(&result))
            return TORC_MALFORMED;
        cursor += wire_result_size(&result);
    }
    return cursor == answer->results.size ? TORC_OK : TORC_MALFORMED;
}

enum torc_status wire_answer_read(struct base_bytes bytes, struct wire_answer *ret_answer)
{
    if (bytes.size < WIRE_ANSWER_HEADER_SIZE || bytes.data[0] != WIRE_OP_VERSION)
        return TORC_MALFORMED;
    uint32_t size = base_get_le32(bytes.data + 4);
    if (size < WIRE_ANSWER_HEADER_SIZE || size > bytes.size)
        return TORC_MALFORMED;
    struct wire_answer answer = {
        .status = (enum wire_answer_status)bytes.data[1],
        .result_count = base_get_le16(bytes.data + 2),
        .number = base_get_le64(bytes.data + 8),
        .clock = base_get_le64(bytes.data + 16),
        .detail = base_get_le64(bytes.data + 24),
        .results =
            base_bytes_of(bytes.data + WIRE_ANSWER_HEADER_SIZE, size - WIRE_ANSWER_HEADER_SIZE),
        .encoded = base_bytes_of(bytes.data, size),
    };
    if ((unsigned)answer.status < WIRE_DONE || (unsigned)answer.status > WIRE_WAKE)
        return TORC_MALFORMED;
    if ((answer.result_count > 0) != (answer.status == WIRE_DONE) ||
        answer.result_count > WIRE_OPS_MAX)
        return TORC_MALFORMED;
    enum torc_status status = answer_results_check(&answer);
    if (status == TORC_OK)
        *ret_answer = answer;
    return status;
}

bool wire_result_next(const struct wire_answer *answer, size_t *cursor,
                      struct wire_result *ret_result)
{
    TORC_ASSERT(*cursor <= answer->results.size);
    if (*cursor == answer->results.size)
        return false;
    TORC_ASSERT(answer->results.size - *cursor >= WIRE_RESULT_HEADER_SIZE);
    struct wire_result result = result_fields(answer->results.data + *cursor);
    size_t size = wire_result_size(&result);
    TORC_ASSERT(size <= answer->results.size - *cursor);
    *cursor += size;
    *ret_result = result;
    return true;
}

enum torc_status wire_key_next(struct base_bytes keys, size_t *cursor, uint64_t *ret_token,
                               struct base_bytes *ret_key)
{
    TORC_ASSERT(*cursor <= keys.size);
    size_t rest = keys.size - *cursor;
    if (rest == 0)
        return TORC_NOT_FOUND;
    if (rest < WIRE_KEY_HEADER_SIZE)
        return TORC_MALFORMED;
    const uint8_t *at = keys.data + *cursor;
    size_t size = base_get_le16(at + 8);
    if (size == 0 || size > rest - WIRE_KEY_HEADER_SIZE)
        return TORC_MALFORMED;
    *cursor += WIRE_KEY_HEADER_SIZE + size;
    *ret_token = base_get_le64(at);
    *ret_key = base_bytes_of(at + WIRE_KEY_HEADER_SIZE, size);
    return TORC_OK;
}

/* ---- Writing ---- */

/* Skips the copy if the bytes already lie at their final place. */
static void bytes_write(uint8_t *at, struct base_bytes bytes)
{
    if (bytes.size > 0 && bytes.data != at)
        memcpy(at, bytes.data, bytes.size);
}

size_t wire_op_size(const struct wire_op *op)
{
    return WIRE_OP_HEADER_SIZE + op->key.size + op->value.size;
}

size_t wire_request_begin(uint8_t *at, size_t capacity, struct wire_client_id client,
                          uint64_t number, uint64_t last_time, uint8_t flags)
{
    TORC_ASSERT(capacity >= WIRE_REQUEST_HEADER_SIZE);
    memset(at, 0, WIRE_REQUEST_HEADER_SIZE);
    at[0] = WIRE_OP_VERSION;
    at[1] = flags;
    base_put_le64(at + 8, client.high);
    base_put_le64(at + 16, client.low);
    base_put_le64(at + 24, number);
    base_put_le64(at + 32, last_time);
    return WIRE_REQUEST_HEADER_SIZE;
}

size_t wire_op_write(uint8_t *at, size_t capacity, const struct wire_op *op)
{
    size_t size = wire_op_size(op);
    TORC_ASSERT(capacity >= size);
    TORC_ASSERT(op->key.size <= UINT16_MAX && op->value.size <= UINT32_MAX);
    at[0] = (uint8_t)op->type;
    at[1] = (uint8_t)op->condition;
    at[2] = (uint8_t)op->expiry_mode;
    at[3] = op->flags;
    base_put_le16(at + 4, (uint16_t)op->key.size);
    base_put_le16(at + 6, 0);
    base_put_le32(at + 8, (uint32_t)op->value.size);
    base_put_le64(at + 12, op->a);
    base_put_le64(at + 20, op->b);
    bytes_write(at + WIRE_OP_HEADER_SIZE, op->key);
    bytes_write(at + WIRE_OP_HEADER_SIZE + op->key.size, op->value);
    return size;
}

void wire_request_end(uint8_t *request, size_t size, uint16_t op_count)
{
    TORC_ASSERT(size >= WIRE_REQUEST_HEADER_SIZE && size <= UINT32_MAX);
    TORC_ASSERT(op_count <= WIRE_OPS_MAX);
    base_put_le16(request + 2, op_count);
    base_put_le32(request + 4, (uint32_t)size);
}

size_t wire_entry_begin(uint8_t *at, size_t capacity, uint64_t clock, uint32_t request_count)
{
    TORC_ASSERT(capacity >= WIRE_ENTRY_HEADER_SIZE);
    base_put_le32(at, WIRE_OP_VERSION);
    base_put_le32(at + 4, request_count);
    base_put_le64(at + 8, clock);
    return WIRE_ENTRY_HEADER_SIZE;
}

void wire_entry_set_level(uint8_t *entry, uint32_t level)
{
    TORC_ASSERT(level <= TORC_LEVEL_MAX);
    entry[1] = level >= WIRE_ENTRY_LEVEL_MIN ? (uint8_t)level : 0;
}

void wire_entry_set_records_max(uint8_t *entry, uint64_t bytes_max)
{
    base_put_le16(entry + 2, entry[1] == 0 ? 0 : records_max_pack(bytes_max));
}

size_t wire_answer_begin(uint8_t *at, size_t capacity, enum wire_answer_status status,
                         uint64_t number, uint64_t clock, uint64_t detail)
{
    TORC_ASSERT(capacity >= WIRE_ANSWER_HEADER_SIZE);
    memset(at, 0, WIRE_ANSWER_HEADER_SIZE);
    at[0] = WIRE_OP_VERSION;
    at[1] = (uint8_t)status;
    base_put_le64(at + 8, number);
    base_put_le64(at + 16, clock);
    base_put_le64(at + 24, detail);
    return WIRE_ANSWER_HEADER_SIZE;
}

size_t wire_result_size(const struct wire_result *result)
{
    return WIRE_RESULT_HEADER_SIZE + result->bytes.size;
}

size_t wire_result_write(uint8_t *at, size_t capacity, const struct wire_result *result)
{
    size_t size = wire_result_size(result);
    TORC_ASSERT(capacity >= size);
    TORC_ASSERT(result->bytes.size <= UINT32_MAX);
    at[0] = (uint8_t)result->kind;
    bool is_wrong_type = result->error == WIRE_ERROR_WRONG_TYPE;
    at[1] = (uint8_t)(is_wrong_type ? WIRE_ERROR_TOO_LARGE : result->error);
    base_put_le16(at + 2, 0);
    base_put_le32(at + 4, (uint32_t)result->bytes.size);
    base_put_le64(at + 8, is_wrong_type ? 0 : result->number);
    base_put_le64(at + 16,
                  is_wrong_type ? WRONG_TYPE_MARK | result->number >> 56 : result->version);
    if (is_string_error(result->error)) {
        at[1] = WIRE_ERROR_TOO_LARGE;
        base_put_le64(at + 16, STRING_ERROR_MARK | result->error);
    }
    bytes_write(at + WIRE_RESULT_HEADER_SIZE, result->bytes);
    return size;
}

void wire_answer_end(uint8_t *answer, size_t size, uint16_t result_count)
{
    TORC_ASSERT(size >= WIRE_ANSWER_HEADER_SIZE && size <= UINT32_MAX);
    TORC_ASSERT(result_count <= WIRE_OPS_MAX);
    base_put_le16(answer + 2, result_count);
    base_put_le32(answer + 4, (uint32_t)size);
}

size_t wire_key_write(uint8_t *at, size_t capacity, uint64_t token, struct base_bytes key)
{
    size_t size = WIRE_KEY_HEADER_SIZE + key.size;
    TORC_ASSERT(capacity >= size);
    TORC_ASSERT(key.size > 0 && key.size <= UINT16_MAX);
    base_put_le64(at, token);
    base_put_le16(at + 8, (uint16_t)key.size);
    bytes_write(at + WIRE_KEY_HEADER_SIZE, key);
    return size;
}
