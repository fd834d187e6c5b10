/*
 * shard/txn/entry -- encodes and decodes the log entries about transactions: the values of the operations
 * TXN_* (lib/wire/op.h). Packed, little-endian.
 *
 * Decoding checks everything, because an entry may come from any leader. Decoded structs borrow
 * from the bytes. Each *_size function returns the exact size of the encoded entry.
 */
#ifndef TORC_SHARD_TXN_ENTRY_H
#define TORC_SHARD_TXN_ENTRY_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "shard/txn/attempt.h"
#include "shard/txn/participant.h"

enum {
    TXN_ATTEMPT_SIZE = 28, /* u32 group, u64 round, u32 node, u32 incarnation, u64 counter */
    TXN_AGE_SIZE = 32,     /* u64 time, u64 client high, u64 client low, u64 number */
    TXN_ENTRY_GROUPS_MAX = 4096,
};

/* Write and read attempts and ages at fixed sizes. txn_attempt_read checks only the generation and
 * the counter. */
void txn_attempt_write(uint8_t at[TXN_ATTEMPT_SIZE], const struct txn_attempt *attempt);
enum torc_status txn_attempt_read(const uint8_t at[TXN_ATTEMPT_SIZE],
                                  struct txn_attempt *ret_attempt) TORC_MUST_CHECK;
void txn_age_write(uint8_t at[TXN_AGE_SIZE], const struct txn_age *age);
struct txn_age txn_age_read(const uint8_t at[TXN_AGE_SIZE]);

struct txn_entry_prepare {
    struct txn_attempt attempt;
    struct txn_attempt mark; /* All attempts of the coordinator's group before this one are over. */
    struct txn_age age;
    struct base_bytes request; /* The request for this group's part (lib/wire/op.h). */
};
size_t txn_entry_prepare_size(const struct txn_entry_prepare *entry);
size_t txn_entry_prepare_write(const struct txn_entry_prepare *entry, uint8_t *at);
/* TORC_MALFORMED. Checks only the size of the request. */
enum torc_status txn_entry_prepare_read(struct base_bytes bytes,
                                        struct txn_entry_prepare *ret_entry) TORC_MUST_CHECK;

struct txn_entry_end {
    struct txn_attempt attempt, mark;
    enum txn_state end; /* TXN_COMMITTED or TXN_ABORTED. */
};
enum { TXN_ENTRY_END_SIZE = 2 * TXN_ATTEMPT_SIZE + 1 };
void txn_entry_end_write(const struct txn_entry_end *entry, uint8_t at[TXN_ENTRY_END_SIZE]);
enum torc_status txn_entry_end_read(struct base_bytes bytes,
                                    struct txn_entry_end *ret_entry) TORC_MUST_CHECK;

struct txn_entry_commit {
    struct txn_attempt attempt;
    /* Id and deadline of the client's request, under which its result is recorded. */
    struct txn_age age;
    uint32_t vnode; /* The vnode of the first written key, with which the record is stored. */
    struct base_bytes groups; /* The participating groups, u32 each, ascending. */
    struct base_bytes answer; /* The answer to the client (lib/wire/op.h). */
};
size_t txn_entry_commit_size(const struct txn_entry_commit *entry);
size_t txn_entry_commit_write(const struct txn_entry_commit *entry, uint8_t *at);
enum torc_status txn_entry_commit_read(struct base_bytes bytes,
                                       struct txn_entry_commit *ret_entry) TORC_MUST_CHECK;
/* A PRECOMMIT in the log of `group` is written as a COMMIT. Only the coordinating group records an
 * answer, so in the other groups `answer` is empty, and `age` and `vnode` are not used. */
enum torc_status txn_entry_precommit_read(struct base_bytes bytes, uint32_t group,
                                          struct txn_entry_commit *ret_entry) TORC_MUST_CHECK;
/* True if the bytes are a valid list of groups, and `group` is one of them. */
bool txn_groups_have(struct base_bytes groups, uint32_t group);

struct txn_entry_refuse {
    struct txn_age age;
    uint32_t vnode;
    struct base_bytes answer;
};
size_t txn_entry_refuse_size(const struct txn_entry_refuse *entry);
size_t txn_entry_refuse_write(const struct txn_entry_refuse *entry, uint8_t *at);
enum torc_status txn_entry_refuse_read(struct base_bytes bytes,
                                       struct txn_entry_refuse *ret_entry) TORC_MUST_CHECK;

/* A FORGET entry is just an attempt. So is a DO_COMMIT. */
enum torc_status txn_entry_forget_read(struct base_bytes bytes,
                                       struct txn_attempt *ret_attempt) TORC_MUST_CHECK;

#endif /* TORC_SHARD_TXN_ENTRY_H */
