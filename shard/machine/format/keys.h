/*
 * shard/machine/format/keys -- encodes and decodes the keys and values of a group's state in the store
 * (shard/machine/machine.h lists them). Everything that is read from the store is checked here.
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_KEYS_H
#define TORC_SHARD_MACHINE_FORMAT_KEYS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/generation.h"
#include "lib/base/status.h"
#include "shard/move/vnode.h"
#include "shard/txn/attempt.h"
#include "lib/wire/op.h"

enum {
    SHARD_KEY_SPACE_SIZE = 5,  /* First byte and group. */
    SHARD_KEY_DATA_SIZE = 13,  /* Without the client's key, which follows. */
    SHARD_KEY_INDEX_SIZE = 21, /* Without the client's key, which follows. */
    SHARD_KEY_STATE_SIZE = 6,  /* Keys with the letters 'a', 'i', 'l' and 'n'. */
    SHARD_KEY_RECORDS_SIZE = 14,
    SHARD_KEY_VNODE_SIZE = 10,
    SHARD_KEY_ATTEMPT_SIZE = 34,
    SHARD_KEY_MARK_SIZE = 10,

    SHARD_STATE_VERSION = 1, /* First byte of all values but those of DATA and INDEX. */
    SHARD_DATA_HEAD_SIZE = 16,
    SHARD_SPLIT_HEAD_SIZE = 40, /* The whole row of a key whose value is split. */
    SHARD_HEAD_TAIL_SIZE = 8,   /* Behind the head of a collection. */
    SHARD_PAGE_SPACE = 'c',
    SHARD_NAME_SPACE = 'f', /* The rows of names.h. */
    SHARD_INDEXES_LETTER = 'h',
    SHARD_BYTES_LETTER = 'b',        /* The rows of shard/machine/state/bytes.h. */
    SHARD_COUNTS_LETTER = 'd',       /* The rows of shard/machine/state/counts.h. */
    SHARD_JOURNAL_HEAD_LETTER = 'j', /* The rows of journal.h. */
    SHARD_JOURNAL_ROW_LETTER = 'k',
    SHARD_OWED_LETTER = 'M', /* The rows of shard/machine/state/owed.h. */
    SHARD_INDEX_SIZE = 8,
    SHARD_STATE_SIZE = 48,
    SHARD_SETTINGS_SIZE = 24,
    SHARD_LONG_SETTINGS_SIZE = 40,   /* With a history. */
    SHARD_STRING_SETTINGS_SIZE = 44, /* With a string_size_max, and a history or zeros. */
    SHARD_VNODE_SIZE = 24,
    SHARD_VNODE_MOVED_VERSION = 2,
    SHARD_VNODE_MOVED_SIZE = 144, /* Value of a vnode that has moved or is moving. */
    SHARD_OPEN_HEAD_SIZE = 4,     /* Before the open keys of a sealed vnode. */
};

/* From feature level 14 on, the expiry of a garbage row is this plus the time at which it was made (pages.h). */
#define SHARD_GARBAGE_MS (UINT64_C(1) << 62)

/* ---- Keys ---- */

/* The first bytes of a group's keys, ascending: pieces, pages, clients' keys, expiry index, indexes of names,
 * the group's own rows. All that copies, checks or deletes a whole group goes by this list. */
#define SHARD_KEY_SPACES "bcdefg"

/* Each function writes exactly the size above, and then the client's key if there is one. The key
 * of a page gets its own space. */

void shard_key_data_write(uint8_t *at, uint32_t group, uint64_t token, struct base_bytes key);
void shard_key_index_write(uint8_t *at, uint32_t group, uint64_t expiry_ms, uint64_t token,
                           struct base_bytes key);
void shard_key_state_write(uint8_t at[SHARD_KEY_STATE_SIZE], uint32_t group);
void shard_key_members_write(uint8_t at[SHARD_KEY_STATE_SIZE], uint32_t group);
void shard_key_installed_write(uint8_t at[SHARD_KEY_STATE_SIZE], uint32_t group);
void shard_key_settings_write(uint8_t at[SHARD_KEY_STATE_SIZE], uint32_t group);
void shard_key_records_write(uint8_t at[SHARD_KEY_RECORDS_SIZE], uint32_t group, uint64_t slot);
void shard_key_vnode_write(uint8_t at[SHARD_KEY_VNODE_SIZE], uint32_t group, uint32_t vnode);
void shard_key_open_write(uint8_t at[SHARD_KEY_VNODE_SIZE], uint32_t group, uint32_t vnode);

/* The kinds of rows about attempts at transactions. Rows of one kind are in the order of
 * attempts. */
enum shard_attempt_letter {
    SHARD_ATTEMPT_PREPARED = 'p',
    SHARD_ATTEMPT_PRECOMMITTED = 'q',
    SHARD_ATTEMPT_ENDED = 'f',
    SHARD_ATTEMPT_COMMITTED = 'c', /* This group committed it. Some participants may not have. */
    SHARD_ATTEMPT_PART = 'e',      /* The part of a round that this group has yet to run. */
    SHARD_ATTEMPT_PLACED =
        'g', /* A round that this group has ordered. Some groups may not have run it. */
};
void shard_key_attempt_write(uint8_t at[SHARD_KEY_ATTEMPT_SIZE], uint32_t group,
                             enum shard_attempt_letter letter, const struct txn_attempt *attempt);
/* The mark of the coordinator's group `of_group` (shard/txn/participant.h). */
void shard_key_mark_write(uint8_t at[SHARD_KEY_MARK_SIZE], uint32_t group, uint32_t of_group);
/* The range of all keys 'g' group32 `letter`. `end` is the first key after them. */
void shard_key_letter_write(uint8_t first[SHARD_KEY_STATE_SIZE], uint8_t end[SHARD_KEY_STATE_SIZE],
                            uint32_t group, char letter);

/* The first key of the group's space `letter`, and the first one after the space. */
void shard_key_space_write(uint8_t at[SHARD_KEY_SPACE_SIZE], char letter, uint32_t group);
void shard_key_space_end_write(uint8_t at[SHARD_KEY_SPACE_SIZE], char letter, uint32_t group);

/* Returns true if a client's row or a page has this key, and gets its group. Checks nothing else. */
bool shard_key_is_data(struct base_bytes state_key, uint32_t *ret_group);
/* Returns true if the row has a replica's own count of bytes. No copy and no comparison includes such rows. */
bool shard_key_is_of_bytes(struct base_bytes state_key);
/* Split a key into its parts. The caller knows its kind from where it was found. TORC_DAMAGED: the
 * key is not valid. */
enum torc_status shard_key_data_read(struct base_bytes state_key, uint64_t *ret_token,
                                     struct base_bytes *ret_key) TORC_MUST_CHECK;
enum torc_status shard_key_index_read(struct base_bytes state_key, uint64_t *ret_expiry_ms,
                                      uint64_t *ret_token,
                                      struct base_bytes *ret_key) TORC_MUST_CHECK;
enum torc_status shard_key_records_read(struct base_bytes state_key,
                                        uint64_t *ret_slot) TORC_MUST_CHECK;
enum torc_status shard_key_vnode_read(struct base_bytes state_key,
                                      uint32_t *ret_vnode) TORC_MUST_CHECK;
enum torc_status shard_key_attempt_read(struct base_bytes state_key,
                                        struct txn_attempt *ret_attempt) TORC_MUST_CHECK;

/* ---- Values ---- */

/* Reading returns TORC_DAMAGED if a value is not valid, and TORC_NEWER if a later version of torc
 * wrote it. */

struct shard_data { /* A client's key. */
    uint64_t version;
    uint64_t expiry_ms; /* 0: the key does not expire. At most INT64_MAX. */
    struct base_bytes value;
    /* Not 0: the value is split into pieces of this size (pieces.h), and `value` has only a size. */
    uint32_t piece_size;
    uint64_t pieces_hash;
    bool is_head; /* `value` is the head of a collection (lib/collection/head.h). */
};
void shard_data_head_write(uint8_t at[SHARD_DATA_HEAD_SIZE], uint64_t version, uint64_t expiry_ms);
/* Makes a row that was written with shard_data_head_write that of a collection. It grows by its tail. */
void shard_data_mark_head(uint8_t *row, size_t value_size);
void shard_split_head_write(uint8_t at[SHARD_SPLIT_HEAD_SIZE], const struct shard_data *head);
/* Returns true if a key's row, or a change in a prepared row, begins with the head of a split value. */
bool shard_data_is_split(struct base_bytes bytes);
enum torc_status shard_data_read(struct base_bytes bytes,
                                 struct shard_data *ret_data) TORC_MUST_CHECK;
/* Returns the size of the key and the whole value of a client's row or a page. Other rows have 0. It takes any
 * bytes. */
uint64_t shard_data_size(struct base_bytes state_key, struct base_bytes row);

enum torc_status shard_index_read(struct base_bytes bytes, uint64_t *ret_version) TORC_MUST_CHECK;

struct shard_state { /* The group as a whole. */
    uint64_t slot;
    struct base_generation barrier;
    uint64_t clock;
    uint64_t hash;
    bool genesis;
    bool closed; /* The group owns no vnode, and never will. */
    /* A snapshot is being written over the state of `slot`, so the other rows mean nothing. */
    bool installing;
    uint8_t level; /* The highest feature level that an applied entry has named. */
};
void shard_state_write(uint8_t at[SHARD_STATE_SIZE], const struct shard_state *state);
enum torc_status shard_state_read(struct base_bytes bytes,
                                  struct shard_state *ret_state) TORC_MUST_CHECK;

struct shard_settings {
    uint64_t version; /* As in the map. 0: the group has the limits that it was born with. */
    struct wire_limits limits;
    uint32_t string_size_max; /* As the operator has chosen it, or 0. */
    bool is_loading;          /* Only a loader may read and write (wire_client_is_loader). */
    enum wire_mark mark;      /* The kind of that mark. 0 if there is none. */
    struct wire_history history;
};
/* Returns the size. */
size_t shard_settings_write(uint8_t at[SHARD_STRING_SETTINGS_SIZE],
                            const struct shard_settings *settings);
enum torc_status shard_settings_read(struct base_bytes bytes,
                                     struct shard_settings *ret_settings) TORC_MUST_CHECK;

struct shard_vnode_state {
    struct move_vnode move;
    uint64_t deleted; /* Clock of its newest deletion or expiry: the version of absent keys. */
};
/* Returns the size. A vnode that never moved is written as the first release did, which can still
 * read it. */
size_t shard_vnode_state_write(uint8_t at[SHARD_VNODE_MOVED_SIZE],
                               const struct shard_vnode_state *vnode);
enum torc_status shard_vnode_state_read(struct base_bytes bytes,
                                        struct shard_vnode_state *ret_vnode) TORC_MUST_CHECK;

/* The keys of a sealed vnode whose newest values the new owner lacks: a head, then rows without
 * values (read them with move_row_next). */
void shard_open_head_write(uint8_t at[SHARD_OPEN_HEAD_SIZE]);
enum torc_status shard_open_read(struct base_bytes bytes,
                                 struct base_bytes *ret_rows) TORC_MUST_CHECK;

#endif /* TORC_SHARD_MACHINE_FORMAT_KEYS_H */
