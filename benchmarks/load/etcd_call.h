/* benchmarks/load/etcd_call -- the protobuf messages of etcd's KV service: Put, Range and Txn. etcd.c carries them. */
#ifndef TORC_BENCHMARKS_LOAD_ETCD_CALL_H
#define TORC_BENCHMARKS_LOAD_ETCD_CALL_H

#include "benchmarks/load/load.h"

enum { ETCD_CALL_SIZE_MAX = DATA_VALUE_SIZE_MAX + 128, ETCD_MGET_KEYS = 10 };

struct etcd_call {
    const char *path;
    size_t size; /* Bytes of the message. */
};

enum etcd_outcome {
    ETCD_FAILED,
    ETCD_DONE,
    ETCD_CONTINUES, /* The request needs another call. */
};

/* Writes the message of a request's next call. `message` must have room for ETCD_CALL_SIZE_MAX bytes. */
struct etcd_call etcd_call_write(struct load *load, const struct load_request *request,
                                 uint8_t *message);
/* Checks the reply to that call, with every value in it, and notes the request's progress. */
enum etcd_outcome etcd_call_read(const struct load *load, struct load_request *request,
                                 struct base_bytes reply);

#endif /* TORC_BENCHMARKS_LOAD_ETCD_CALL_H */
