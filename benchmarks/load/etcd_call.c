#include "benchmarks/load/etcd_call.h"

#include <string.h>

#define SERVICE "/etcdserverpb.KV/"

/* The numbers of fields in etcd's rpc.proto and kv.proto. */
enum {
    REQUEST_KEY = 1, /* PutRequest and RangeRequest have it. */
    PUT_VALUE = 2,
    TXN_COMPARE = 1,
    TXN_SUCCESS = 2,
    COMPARE_TARGET = 2,
    COMPARE_KEY = 3,
    COMPARE_MOD_REVISION = 6,
    OP_RANGE = 1, /* RequestOp and ResponseOp have it. */
    OP_PUT = 2,
    RESPONSE_HEADER = 1,
    RANGE_PAIRS = 2,
    TXN_SUCCEEDED = 2,
    TXN_RESPONSES = 3,
    PAIR_KEY = 1,
    PAIR_MOD_REVISION = 3,
    PAIR_VALUE = 5,
};

enum { TARGET_MOD_REVISION = 2, TYPE_NUMBER = 0, TYPE_BYTES = 2, FIELD_HEAD_SIZE_MAX = 11 };

/* ---- Writing. Each function returns the end of what it has written. ---- */

static uint8_t *put_varint(uint8_t *at, uint64_t number)
{
    for (; number >= 128; number >>= 7)
        *at++ = (uint8_t)(number | 128);
    *at++ = (uint8_t)number;
    return at;
}

static uint8_t *put_number(uint8_t *at, unsigned field, uint64_t number)
{
    return put_varint(put_varint(at, field << 3 | TYPE_NUMBER), number);
}

/* Turns the bytes from `begin` to `end` into a field, by moving them behind its tag and size. */
static uint8_t *wrap(uint8_t *begin, unsigned field, const uint8_t *end)
{
    uint8_t head[FIELD_HEAD_SIZE_MAX];
    size_t size = (size_t)(end - begin);
    size_t head_size = (size_t)(put_varint(put_varint(head, field << 3 | TYPE_BYTES), size) - head);
    memmove(begin + head_size, begin, size);
    memcpy(begin, head, head_size);
    return begin + head_size + size;
}

static uint8_t *put_key(uint8_t *at, unsigned field, const uint8_t key[DATA_KEY_SIZE])
{
    memcpy(at, key, DATA_KEY_SIZE);
    return wrap(at, field, at + DATA_KEY_SIZE);
}

static uint8_t *put_write(uint8_t *at, struct load *load, const struct load_request *request)
{
    at = put_key(at, REQUEST_KEY, request->key);
    load_value_write(load, request, at);
    return wrap(at, PUT_VALUE, at + load->options.value_size);
}

static uint8_t *put_reads(uint8_t *at, struct load *load)
{
    for (int i = 0; i < ETCD_MGET_KEYS; i++) {
        uint8_t key[DATA_KEY_SIZE];
        data_key_write(key, data_choose_key(&load->choice, &load->prng));
        at = wrap(at, TXN_SUCCESS, wrap(at, OP_RANGE, put_key(at, REQUEST_KEY, key)));
    }
    return at;
}

/* A comparison is for equality unless it names another result. */
static uint8_t *put_write_if_unchanged(uint8_t *at, struct load *load,
                                       const struct load_request *request)
{
    uint8_t *end = put_number(at, COMPARE_TARGET, TARGET_MOD_REVISION);
    end = put_key(end, COMPARE_KEY, request->key);
    at = wrap(at, TXN_COMPARE, put_number(end, COMPARE_MOD_REVISION, request->progress));
    return wrap(at, TXN_SUCCESS, wrap(at, OP_PUT, put_write(at, load, request)));
}

struct etcd_call etcd_call_write(struct load *load, const struct load_request *request,
                                 uint8_t *message)
{
    const char *path = SERVICE "Txn";
    const uint8_t *end;
    if (load->options.mode == LOAD_MODE_MGET) {
        end = put_reads(message, load);
    } else if (request->progress > 0) {
        end = put_write_if_unchanged(message, load, request);
    } else if (request->op == LOAD_GET || load->options.mode == LOAD_MODE_WATCH) {
        path = SERVICE "Range";
        end = put_key(message, REQUEST_KEY, request->key);
    } else {
        path = SERVICE "Put";
        end = put_write(message, load, request);
    }
    return (struct etcd_call){path, (size_t)(end - message)};
}

/* ---- Reading ---- */

struct field {
    bool is_found;
    uint64_t number;
    struct base_bytes bytes, rest; /* `rest` is the message behind the field. */
};

static bool take_varint(struct base_bytes *bytes, uint64_t *ret_number)
{
    uint64_t number = 0;
    for (size_t i = 0; i < bytes->size && 7 * i < 64; i++) {
        number |= (uint64_t)(bytes->data[i] & 127) << 7 * i;
        if (bytes->data[i] < 128) {
            *bytes = base_bytes_of(bytes->data + i + 1, bytes->size - i - 1);
            *ret_number = number;
            return true;
        }
    }
    return false;
}

/* Returns the first field with that number. All zero: there is none, or the message is malformed. */
static struct field find(struct base_bytes message, unsigned wanted)
{
    uint64_t tag, number;
    while (take_varint(&message, &tag) && take_varint(&message, &number)) {
        size_t size = (tag & 7) == TYPE_BYTES ? (size_t)number : 0;
        if (((tag & 7) != TYPE_NUMBER && (tag & 7) != TYPE_BYTES) || size > message.size)
            break;
        struct base_bytes bytes = base_bytes_of(message.data, size);
        message = base_bytes_of(message.data + size, message.size - size);
        if (tag >> 3 == wanted)
            return (struct field){true, number, bytes, message};
    }
    return (struct field){0};
}

static bool has_good_reads(const struct load *load, struct base_bytes reply)
{
    for (int i = 0; i < ETCD_MGET_KEYS; i++) {
        struct field response = find(reply, TXN_RESPONSES);
        struct base_bytes pair = find(find(response.bytes, OP_RANGE).bytes, RANGE_PAIRS).bytes;
        struct base_bytes key = find(pair, PAIR_KEY).bytes;
        if (key.size != DATA_KEY_SIZE ||
            !data_value_good(find(pair, PAIR_VALUE).bytes, load->options.value_size, key.data))
            return false;
        reply = response.rest;
    }
    return true;
}

enum etcd_outcome etcd_call_read(const struct load *load, struct load_request *request,
                                 struct base_bytes reply)
{
    bool watches = load->options.mode == LOAD_MODE_WATCH;
    if (!find(reply, RESPONSE_HEADER).is_found)
        return ETCD_FAILED;
    if (load->options.mode == LOAD_MODE_MGET)
        return has_good_reads(load, reply) ? ETCD_DONE : ETCD_FAILED;
    if (request->progress > 0) {
        request->progress = 0; /* After a conflict, the key is read again. */
        return find(reply, TXN_SUCCEEDED).number != 0 ? ETCD_DONE : ETCD_CONTINUES;
    }
    if (request->op == LOAD_SET && !watches)
        return ETCD_DONE;
    struct base_bytes pair = find(reply, RANGE_PAIRS).bytes;
    if (!load_value_good(load, request, find(pair, PAIR_VALUE).bytes))
        return ETCD_FAILED;
    if (!watches)
        return ETCD_DONE;
    request->progress = find(pair, PAIR_MOD_REVISION).number;
    return request->progress > 0 ? ETCD_CONTINUES : ETCD_FAILED;
}
