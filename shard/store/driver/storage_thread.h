/*
 * shard/store/driver/storage_thread -- the only thread that writes and syncs the log.
 *
 * The loop thread submits requests and continues. The storage thread takes the waiting requests
 * and combines their writes into one append with one sync (group commit over all groups). It
 * signals finished requests on an event descriptor. So batches grow with the load, and no timer
 * adds latency. Between two appends, the thread makes one piece of a spare segment, and more only when
 * writes have paused. After 10 ms without a write, it saves the log's position in the superblock.
 *
 * Ownership: from store_thread_submit until store_thread_take returns it, a request and everything
 * it points to belongs to the storage thread. The submitter keeps its references to entry buffers
 * for that time. From start to stop, the log, its device and its superblock belong to the storage
 * thread. All functions below must be called by one thread, the loop thread.
 */
#ifndef TORC_SHARD_STORE_DRIVER_STORAGE_THREAD_H
#define TORC_SHARD_STORE_DRIVER_STORAGE_THREAD_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/status.h"
#include "shard/store/log/log.h"

enum { STORE_THREAD_IDLE_MS = 10 };

struct store_thread;

enum store_request_kind {
    STORE_REQUEST_WRITE = 1,
    STORE_REQUEST_READ,
    STORE_REQUEST_TRIM,
    STORE_REQUEST_SUPERBLOCK,
    STORE_REQUEST_STATS,
    STORE_REQUEST_CHECK,
};

struct store_request {
    enum store_request_kind kind;
    union {
        /* One or more records, written in this order, in one batch if they fit. */
        struct {
            const struct store_record *records;
            size_t count;
        } write;
        /* Reads the newest records of the slots from `slot` to `slot_last`, up to the first missing
         * one, and as many as fit. `buffer` gets the payloads. A single request reads many records,
         * since each request may have to wait for a sync. TORC_OK: at least one record was read.
         * Otherwise, the reason why the first one could not be read. */
        struct {
            uint32_t group;
            uint64_t slot, slot_last;
            void *buffer;
            size_t buffer_size;
            struct store_record *records;
            size_t records_max;
            size_t count; /* Result. */
        } read;
        struct {
            uint32_t group;
            uint64_t slot;
            bool has_next; /* Another trim follows at once, and frees the segments. */
        } trim;
        /* Raises each field to at least this value. 0: no change. Durable in both copies when the
         * request is finished. */
        struct {
            uint64_t lease_max_ms;
            uint32_t feature_level;
        } superblock;
        struct store_log_stats stats;
        /* Has the device check its names, and calls store_log_keep_spares. Then calls store_log_verify, unless size_max is 0. */
        struct {
            struct store_log_cursor cursor;
            size_t size_max;
            uint32_t extra_spares;
        } check;
    } u;
    void *context;           /* For the submitter. */
    enum torc_status status; /* Result: the status of the log's function. */
    uint64_t batch;          /* Result: the last durable batch of the log. */
    uint64_t took_us;        /* Result of a write: duration of the append that included it. */
    /* Used by the thread, and in the chain that store_thread_take returns. */
    struct store_request *next;
};

/* Starts the thread. It holds at most `requests_max` requests. TORC_IO: the thread or its
 * descriptor could not be created; errno has the reason. */
enum torc_status store_thread_start(struct store_log *log, const struct store_device *device,
                                    struct store_superblock *superblock, size_t requests_max,
                                    struct store_thread **ret_thread);

/* TORC_FULL: the thread has requests_max requests; take some back first. TORC_TOO_LARGE: a record's
 * payload exceeds the log's limit. */
enum torc_status store_thread_submit(struct store_thread *thread, struct store_request *request);

/* Becomes readable when store_thread_take has something to return. Poll it, but do not read from
 * it. */
int store_thread_fd(const struct store_thread *thread);

/* Returns the finished requests in the order in which they finished, chained by `next`. NULL:
 * none. */
struct store_request *store_thread_take(struct store_thread *thread);

/* Finishes all submitted requests, saves the log's position, and ends the thread. Returns the
 * requests that were not taken yet. The log belongs to the caller again. */
struct store_request *store_thread_stop(struct store_thread *thread);

/* Returns the bytes after which an append takes no further write, given the last such limit and the last append.
 * The limit is about half a second of the disk. A follower that appended its whole backlog at once would show no
 * progress for many seconds, and its leaders would take it for hung. */
uint64_t store_thread_append_size(uint64_t limit, uint64_t size, uint64_t took_us);

#endif /* TORC_SHARD_STORE_DRIVER_STORAGE_THREAD_H */
