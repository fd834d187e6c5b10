/*
 * admin/data/objects -- a store of named objects: a directory or an S3 bucket. open.h opens one by its location.
 *
 * An object is written and read whole. Readers see all of it or nothing, and a put or a delete that has
 * succeeded survives a power failure. The store does not check the contents: callers keep their own checksums.
 *
 * A name looks like "a/b/c". Its parts are not empty, do not begin with a dot, and have no control characters.
 * Folders exist only through their objects. Beside "a/b", avoid the name "a", which a directory cannot hold, and
 * "a-1" or "a.x", which some S3 stores list out of order.
 *
 * All calls block, and print nothing. Only one thread at a time may use a handle.
 */
#ifndef TORC_ADMIN_DATA_OBJECTS_OBJECTS_H
#define TORC_ADMIN_DATA_OBJECTS_OBJECTS_H

#include <stdint.h>

#include "admin/cli/error.h"
#include "lib/base/builder.h"
#include "lib/base/status.h"

enum {
    ADMIN_OBJECT_SIZE_MAX = 64 << 20,
    ADMIN_OBJECT_NAME_SIZE = 256,       /* These sizes include the final zero. */
    ADMIN_OBJECTS_LOCATION_SIZE = 3584, /* With a name, it is a valid path. */
};

enum admin_objects_status {
    ADMIN_OBJECTS_OK,
    ADMIN_OBJECTS_NOT_FOUND, /* Only get. A missing directory or bucket is FAILED instead. */
    ADMIN_OBJECTS_EXISTS,  /* Only put_new. The object is another writer's, or an earlier call's. */
    ADMIN_OBJECTS_FAILED,  /* The call has changed nothing. */
    ADMIN_OBJECTS_UNKNOWN, /* The put or delete may have happened, or may still happen later. */
};

/* A list has the names that begin with `prefix` and are greater than `after`, in the order of strcmp. */
struct admin_objects_query {
    const char *prefix; /* NULL: "". It may end in the middle of a part. */
    const char *after;  /* NULL: "". */
    /* Lists only folders, like "a/b/" for the prefix "a/": each name is cut after the first slash behind the prefix.
     * Some S3 stores still show a folder for a while after its last object has gone. */
    bool folders;
    uint32_t count_max; /* 0: all. */
};

/* Takes one name, which is borrowed. A folder has size 0. False ends the list, which is then OK. The function
 * may use the same handle, for example to delete the object. */
typedef bool (*admin_object_taker)(void *context, const char *name, uint64_t size);

struct admin_objects;

/* Each store implements these calls. The functions below have checked names and sizes, and replaced NULL in the query. */
struct admin_objects_calls {
    enum admin_objects_status (*put)(struct admin_objects *objects, const char *name,
                                     struct base_bytes bytes, bool must_be_new);
    enum admin_objects_status (*get)(struct admin_objects *objects, const char *name,
                                     struct base_builder *bytes);
    enum admin_objects_status (*list)(struct admin_objects *objects,
                                      const struct admin_objects_query *query,
                                      admin_object_taker take, void *context);
    enum admin_objects_status (*remove)(struct admin_objects *objects, const char *name);
    struct admin_objects *(*twin)(struct admin_objects *objects);
    void (*close)(struct admin_objects *objects);
    /* Optional. It may return more than `size` bytes, as `get` does in its place. */
    enum admin_objects_status (*get_front)(struct admin_objects *objects, const char *name,
                                           size_t size, struct base_builder *bytes);
};

/* The first member of each store's own struct. */
struct admin_objects {
    const struct admin_objects_calls *calls;
    char location[ADMIN_OBJECTS_LOCATION_SIZE]; /* For messages. */
    /* After any status but OK: a sentence without a full stop that names the object and has no secret. */
    struct admin_error failure;
    bool has_refused_condition; /* A put_new has failed because the store does not implement it. */
    /* The caller may set these. While a call waits for the network or for its next try, it calls the function
     * about ten times per second. True ends the call as FAILED or UNKNOWN. */
    bool (*is_cancelled)(void *context);
    void *cancel_context;
};

/* ---- Opening ---- */

/* With `may_create`, makes the directory if it is missing, but not its parents. NULL: `failure` says why. */
struct admin_objects *admin_objects_directory(const char *path, bool may_create,
                                              struct admin_error *failure);
/* Another handle of the same store, for another thread. It has no `is_cancelled`. Never fails. */
struct admin_objects *admin_objects_twin(struct admin_objects *objects);
/* NULL is a no-op. */
void admin_objects_close(struct admin_objects *objects);

/* ---- Objects ---- */

/* Adds or replaces. A try that has timed out may reach S3 late, even after OK, so do not give a name other bytes
 * unless the old ones would do no harm. OK, FAILED, UNKNOWN. */
enum admin_objects_status admin_objects_put(struct admin_objects *objects, const char *name,
                                            struct base_bytes bytes) TORC_MUST_CHECK;
/* At most one writer of a name gets OK, unless their bytes are equal. OK, EXISTS, FAILED, UNKNOWN. */
enum admin_objects_status admin_objects_put_new(struct admin_objects *objects, const char *name,
                                                struct base_bytes bytes) TORC_MUST_CHECK;
/* Replaces the contents of `bytes`, and empties it unless OK. OK, NOT_FOUND, FAILED. */
enum admin_objects_status admin_objects_get(struct admin_objects *objects, const char *name,
                                            struct base_builder *bytes) TORC_MUST_CHECK;
/* The same for the first `size` > 0 bytes, or all of a shorter object. */
enum admin_objects_status admin_objects_get_front(struct admin_objects *objects, const char *name,
                                                  size_t size,
                                                  struct base_builder *bytes) TORC_MUST_CHECK;
/* Fetches page after page. It leaves out files whose names no object can have, and may or may not show changes that
 * happen meanwhile. OK, FAILED. */
enum admin_objects_status admin_objects_list(struct admin_objects *objects,
                                             struct admin_objects_query query,
                                             admin_object_taker take,
                                             void *context) TORC_MUST_CHECK;
/* A missing object is OK too. OK, FAILED, UNKNOWN. */
enum admin_objects_status admin_objects_delete(struct admin_objects *objects,
                                               const char *name) TORC_MUST_CHECK;

enum admin_objects_fitness {
    ADMIN_OBJECTS_KEEPS_CONDITION,
    ADMIN_OBJECTS_IGNORES_CONDITION, /* put_new overwrites. */
    ADMIN_OBJECTS_REFUSES_CONDITION, /* put_new always fails. */
    ADMIN_OBJECTS_UNTESTED,          /* A call has failed. */
};

/* Tests what the store does with the condition of put_new. Writes, reads and deletes the object `name`, which no other
 * writer may use. Unless the store keeps the condition, `failure` says what is wrong. A failed delete makes the store
 * UNTESTED only if `must_delete` is set. */
enum admin_objects_fitness admin_objects_test(struct admin_objects *objects, const char *name,
                                              bool must_delete) TORC_MUST_CHECK;
/* The same test for a writer that needs the condition and deletes. OK, FAILED. */
enum admin_objects_status admin_objects_probe(struct admin_objects *objects,
                                              const char *name) TORC_MUST_CHECK;

/* ---- For the stores ---- */

bool admin_object_name_is_valid(const char *name);
/* Returns "LOCATION/NAME", with which a failure begins. */
struct admin_text admin_object_path(const struct admin_objects *objects, const char *name);

#endif /* TORC_ADMIN_DATA_OBJECTS_OBJECTS_H */
