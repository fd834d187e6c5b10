/*
 * admin/data/points/stream -- the rows of an archive. Pure.
 *
 * A *stream* is a sequence of rows as in shard/move/entry.h. Stream 0 of a point has its changes, and each other one has
 * images from its view. A *packer* cuts a stream into objects at any byte, so a row may be larger than an object.
 * An *unpacker* finds the rows again.
 *
 * A row is a key or a page as the shard stores it, with the stored number of its database and its whole value.
 * Expiries are Unix times, also those of a hash's fields. Garbage rows keep theirs.
 */
#ifndef TORC_ADMIN_DATA_POINTS_STREAM_H
#define TORC_ADMIN_DATA_POINTS_STREAM_H

#include "lib/base/builder.h"
#include "shard/move/entry.h"

enum {
    ADMIN_HISTORY_OBJECT_SIZE = 16 << 20,     /* The usual size of an object of rows. */
    ADMIN_HISTORY_OBJECT_SIZE_MAX = 64 << 20, /* The limit for all objects, also for points. */
    ADMIN_HISTORY_INLINE_SIZE_MAX = 1
                                    << 20, /* So many bytes of rows may lie in the point itself. */
    ADMIN_HISTORY_CHANGES = 0,             /* The stream of a point's changes. */
};

/* An object is nothing but bytes of a stream. The point that lists it has its size and checksum. */
struct admin_history_object {
    uint64_t point, cut; /* The try whose view had the rows. */
    uint64_t stream, offset;
    uint64_t size, checksum;
};

struct admin_history_objects { /* All zero: empty. */
    struct admin_history_object *at;
    size_t count, capacity;
};

/* Whether these are the bytes of the object. */
bool admin_history_object_matches(const struct admin_history_object *object,
                                  struct base_bytes bytes);

/* ---- Writing ---- */

struct admin_history_packer {
    uint64_t point, cut, stream;
    size_t object_size; /* ADMIN_HISTORY_OBJECT_SIZE, unless the caller lowers it. */
    /* The stream has `size` bytes and `rows` rows so far. So an image's offset is `size` before its first row. */
    uint64_t size, rows;
    uint64_t taken_size;                  /* So many of the bytes are in `objects`. */
    uint64_t changed_keys, deleted_keys;  /* For the head of the point. */
    struct admin_history_objects objects; /* The objects that were taken. */
    struct base_builder held;             /* The other bytes, from `held_at` on. */
    size_t held_at;
};

void admin_history_packer_init(struct admin_history_packer *packer,
                               const struct base_allocator *allocator, uint64_t point, uint64_t cut,
                               uint64_t stream);
void admin_history_packer_fini(struct admin_history_packer *packer);
/* A present row needs a version other than 0. */
void admin_history_packer_add(struct admin_history_packer *packer, const struct move_row *row);
/*
 * Takes the next object, if the packer holds more than `keep_size` bytes. The caller stores *ret_bytes, which are
 * valid until the next call of any of these functions. Call it until it returns false:
 *
 *     after adding rows        with packer->object_size, so that objects are full
 *     at the end of changes    with ADMIN_HISTORY_INLINE_SIZE_MAX
 *     at the end of images     with 0
 */
bool admin_history_packer_take(struct admin_history_packer *packer, size_t keep_size,
                               struct admin_history_object *ret_object,
                               struct base_bytes *ret_bytes);

/* ---- Reading ---- */

struct admin_history_unpacker {
    struct base_bytes bytes;
    size_t at;
    struct base_builder begun; /* A row that began in earlier bytes. */
    bool is_begun_taken;
};

void admin_history_unpacker_init(struct admin_history_unpacker *unpacker,
                                 const struct base_allocator *allocator);
void admin_history_unpacker_fini(struct admin_history_unpacker *unpacker);
/* Gives the next bytes of the stream. They are borrowed until admin_history_unpacker_next finds no more rows. */
void admin_history_unpacker_feed(struct admin_history_unpacker *unpacker, struct base_bytes bytes);
/* The row is valid until the next call. Its key is that of a client, of a table, of a page or of code.
 * TORC_NOT_FOUND: the unpacker needs more bytes. TORC_DAMAGED: the bytes are no such row. */
enum torc_status admin_history_unpacker_next(struct admin_history_unpacker *unpacker,
                                             struct move_row *ret_row) TORC_MUST_CHECK;
/* After TORC_NOT_FOUND: whether the bytes so far end with a whole row. */
bool admin_history_unpacker_is_between_rows(const struct admin_history_unpacker *unpacker);

#endif /* TORC_ADMIN_DATA_POINTS_STREAM_H */
