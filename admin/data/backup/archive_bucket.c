#include "admin/data/backup/archive_bucket.h"

#include <inttypes.h>
#include <string.h>

#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"
#include "admin/data/objects/open.h"
#include "lib/base/assert.h"
#include "lib/base/entropy.h"
#include "lib/base/slice.h"

enum { DIGITS = ADMIN_BUCKET_FOLDER_SIZE - 1 };

static bool is_interrupted(void *context)
{
    (void)context;
    return admin_is_interrupted();
}

struct admin_objects *admin_bucket_open(const char *location)
{
    struct admin_error failure = {0};
    struct admin_objects *objects = admin_objects_open(location, false, &failure);
    if (objects == NULL)
        admin_fail("%s", failure.text);
    else
        objects->is_cancelled = is_interrupted; /* A command that catches Ctrl-C must still stop. */
    return objects;
}

bool admin_bucket_get(const char *location, const char *name, struct base_builder *bytes)
{
    struct admin_objects *objects = admin_bucket_open(location);
    bool good = objects != NULL && (admin_objects_get(objects, name, bytes) == ADMIN_OBJECTS_OK ||
                                    admin_fail_false("%s", objects->failure.text));
    admin_objects_close(objects);
    return good;
}

/* ---- Names ---- */

static struct admin_text piece_name(const char *folder, uint64_t number)
{
    return admin_text("%s/" ADMIN_ARCHIVE_KEYS ".%08" PRIu64, folder, number);
}

/* Whether an upload makes such a name, apart from the manifest. */
static bool is_data(const char *name)
{
    static const char piece[] = "/" ADMIN_ARCHIVE_KEYS ".";
    if (strspn(name, "0123456789abcdef") != DIGITS)
        return false;
    name += DIGITS;
    if (!base_starts_with(name, piece))
        return strcmp(name, "/" ADMIN_ARCHIVE_USERS) == 0;
    name += strlen(piece);
    return strlen(name) >= 8 && name[strspn(name, "0123456789")] == '\0';
}

static bool note_state(void *context, const char *name, uint64_t size)
{
    enum admin_bucket_state *state = context;
    if (strcmp(name, ADMIN_ARCHIVE_MANIFEST) == 0)
        *state = size > 0 ? ADMIN_BUCKET_FINISHED : ADMIN_BUCKET_HALF_DELETED;
    else if (!is_data(name))
        *state = ADMIN_BUCKET_FOREIGN;
    else if (*state == ADMIN_BUCKET_EMPTY)
        *state = ADMIN_BUCKET_UNFINISHED;
    return *state != ADMIN_BUCKET_FOREIGN;
}

static enum admin_bucket_state state_of(struct admin_objects *objects)
{
    enum admin_bucket_state state = ADMIN_BUCKET_EMPTY;
    if (admin_objects_list(objects, (struct admin_objects_query){0}, note_state, &state) ==
        ADMIN_OBJECTS_OK)
        return state;
    admin_fail("%s", objects->failure.text);
    return ADMIN_BUCKET_UNREADABLE;
}

enum admin_bucket_state admin_bucket_state(const char *location)
{
    struct admin_objects *objects = admin_bucket_open(location);
    enum admin_bucket_state state = objects != NULL ? state_of(objects) : ADMIN_BUCKET_UNREADABLE;
    admin_objects_close(objects);
    return state;
}

/* ---- The manifest ---- */

/* The test's object has the name of an upload's. So if it stays, all versions take it for an unfinished backup. */
static enum admin_objects_fitness store_test(struct admin_objects *objects)
{
    return admin_objects_test(
        objects, admin_text("%016" PRIx64 "/" ADMIN_ARCHIVE_USERS, base_entropy_number()).text,
        false /* must_delete */);
}

/* On a store without conditional writes, only the get protects a finished backup. */
static enum admin_objects_status manifest_put_new(struct admin_objects *objects,
                                                  struct base_bytes manifest)
{
    struct base_builder seen = base_builder_empty(base_allocator_system());
    enum admin_objects_status status = admin_objects_get(objects, ADMIN_ARCHIVE_MANIFEST, &seen);
    base_builder_fini(&seen);
    if (status != ADMIN_OBJECTS_NOT_FOUND)
        return status == ADMIN_OBJECTS_OK ? ADMIN_OBJECTS_EXISTS : status;
    status = admin_objects_put_new(objects, ADMIN_ARCHIVE_MANIFEST, manifest);
    return objects->has_refused_condition
               ? admin_objects_put(objects, ADMIN_ARCHIVE_MANIFEST, manifest)
               : status;
}

/* ---- Deleting ---- */

struct sweep {
    struct admin_objects *objects;
    const char *spared_folder; /* NULL: none. */
    bool good;
};

static bool sweep_one(void *context, const char *name, uint64_t size)
{
    (void)size;
    struct sweep *sweep = context;
    if (is_data(name) &&
        (sweep->spared_folder == NULL || strncmp(name, sweep->spared_folder, DIGITS) != 0))
        sweep->good = admin_objects_delete(sweep->objects, name) == ADMIN_OBJECTS_OK;
    return sweep->good;
}

/* Prints nothing. */
static bool delete_data(struct admin_objects *objects, const char *prefix,
                        const char *spared_folder)
{
    struct sweep sweep = {objects, spared_folder, true};
    return admin_objects_list(objects, (struct admin_objects_query){.prefix = prefix}, sweep_one,
                              &sweep) == ADMIN_OBJECTS_OK &&
           sweep.good;
}

/* An empty manifest marks the deletion. No restore begins then, and no writer can finish. */
bool admin_bucket_delete(const char *location, enum admin_bucket_state state)
{
    TORC_ASSERT(state >= ADMIN_BUCKET_UNFINISHED);
    const struct base_bytes empty = base_bytes_text("");
    struct admin_objects *objects = admin_bucket_open(location);
    if (objects == NULL)
        return false;
    enum admin_objects_status marked =
        state == ADMIN_BUCKET_UNFINISHED
            ? manifest_put_new(objects, empty)
            : admin_objects_put(objects, ADMIN_ARCHIVE_MANIFEST, empty);
    bool good = marked == ADMIN_OBJECTS_EXISTS ||
                (marked == ADMIN_OBJECTS_OK && delete_data(objects, NULL, NULL) &&
                 admin_objects_delete(objects, ADMIN_ARCHIVE_MANIFEST) == ADMIN_OBJECTS_OK) ||
                admin_fail_false("%s", objects->failure.text);
    admin_objects_close(objects);
    return good;
}

/* ---- Writing ---- */

bool admin_upload_open(struct admin_upload *upload, const char *location)
{
    *upload = (struct admin_upload){.objects = admin_bucket_open(location),
                                    .piece = base_builder_empty(base_allocator_system())};
    ADMIN_STORE(upload->folder, "%016" PRIx64, base_entropy_number());
    enum admin_bucket_state state =
        upload->objects != NULL ? state_of(upload->objects) : ADMIN_BUCKET_UNREADABLE;
    if (state != ADMIN_BUCKET_EMPTY && state != ADMIN_BUCKET_UNFINISHED) {
        upload->is_unreadable = state == ADMIN_BUCKET_UNREADABLE;
        if (!upload->is_unreadable)
            admin_fail("%s is not empty; give each backup a new prefix", location);
        return false;
    }
    enum admin_objects_fitness fitness = store_test(upload->objects);
    upload->is_unreadable = fitness == ADMIN_OBJECTS_UNTESTED;
    if (upload->is_unreadable)
        return admin_fail_false("%s", upload->objects->failure.text);
    if (fitness != ADMIN_OBJECTS_KEEPS_CONDITION)
        admin_warn("%s. Run only one backup at a time there", upload->objects->failure.text);
    return true;
}

static bool put(struct admin_upload *upload, const char *name, struct base_bytes bytes)
{
    upload->object_count++;
    return admin_objects_put(upload->objects, name, bytes) == ADMIN_OBJECTS_OK ||
           admin_fail_false("%s", upload->objects->failure.text);
}

bool admin_upload_users(struct admin_upload *upload, struct base_bytes users)
{
    return put(upload, admin_text("%s/" ADMIN_ARCHIVE_USERS, upload->folder).text, users);
}

bool admin_upload_flush(struct admin_upload *upload)
{
    struct base_bytes piece = base_builder_bytes(&upload->piece);
    upload->piece.size = 0;
    return piece.size == 0 ||
           put(upload, piece_name(upload->folder, upload->piece_count++).text, piece);
}

bool admin_upload_keys(struct admin_upload *upload, struct base_bytes bytes)
{
    base_builder_reserve(&upload->piece, ADMIN_BUCKET_PIECE_SIZE);
    for (size_t at = 0; at < bytes.size;) {
        size_t size = ADMIN_BUCKET_PIECE_SIZE - upload->piece.size;
        size = size < bytes.size - at ? size : bytes.size - at;
        base_builder_append(&upload->piece, base_bytes_of(bytes.data + at, size));
        at += size;
        if (upload->piece.size == ADMIN_BUCKET_PIECE_SIZE && !admin_upload_flush(upload))
            return false;
    }
    return true;
}

static bool count_one(void *context, const char *name, uint64_t size)
{
    (void)size;
    *(uint64_t *)context += is_data(name);
    return true;
}

/* A rotation may have deleted the objects just before the manifest was stored. */
static bool is_still_whole(struct admin_upload *upload)
{
    uint64_t count = 0;
    const struct admin_objects_query own = {.prefix = upload->folder};
    if (admin_objects_list(upload->objects, own, count_one, &count) != ADMIN_OBJECTS_OK)
        return admin_fail_false("%s", upload->objects->failure.text);
    if (count == upload->object_count)
        return true;
    admin_fail("%s has lost objects while the backup was written", upload->objects->location);
    upload->may_be_finished =
        admin_objects_delete(upload->objects, ADMIN_ARCHIVE_MANIFEST) != ADMIN_OBJECTS_OK;
    return false;
}

bool admin_upload_finish(struct admin_upload *upload, struct base_bytes manifest)
{
    struct admin_objects *objects = upload->objects;
    enum admin_objects_status status = manifest_put_new(objects, manifest);
    upload->may_be_finished = status == ADMIN_OBJECTS_OK || status == ADMIN_OBJECTS_UNKNOWN;
    if (status == ADMIN_OBJECTS_EXISTS)
        admin_fail("another backup has taken %s meanwhile; give each backup a new prefix",
                   objects->location);
    else if (status == ADMIN_OBJECTS_UNKNOWN)
        admin_fail("%s. The command `backup` with --check says whether the backup is complete",
                   objects->failure.text);
    else if (status != ADMIN_OBJECTS_OK)
        admin_fail("%s", objects->failure.text);
    if (status != ADMIN_OBJECTS_OK)
        return false;
    objects->is_cancelled = NULL; /* The backup exists now, so it is too late to interrupt it. */
    if (!is_still_whole(upload))
        return false;
    if (!delete_data(objects, NULL, upload->folder))
        admin_warn("objects of an unfinished backup may stay: %s", objects->failure.text);
    return true;
}

void admin_upload_close(struct admin_upload *upload)
{
    if (upload->object_count > 0 && !upload->may_be_finished) {
        upload->objects->is_cancelled = NULL;
        if (!delete_data(upload->objects, upload->folder, NULL))
            admin_warn("objects of the unfinished backup may stay: %s",
                       upload->objects->failure.text);
    }
    admin_objects_close(upload->objects);
    base_builder_fini(&upload->piece);
}

/* ---- Reading ---- */

static bool fetch_piece(struct admin_download *download)
{
    uint64_t size = download->size - download->at;
    size = size < ADMIN_BUCKET_PIECE_SIZE ? size : ADMIN_BUCKET_PIECE_SIZE;
    const struct admin_text name =
        piece_name(download->folder, download->at / ADMIN_BUCKET_PIECE_SIZE);
    if (admin_objects_get(download->objects, name.text, &download->piece) != ADMIN_OBJECTS_OK)
        return admin_fail_false("%s", download->objects->failure.text);
    if (download->piece.size != size)
        admin_fail("%s/%s is damaged: it has %zu bytes instead of %" PRIu64
                   "; use another copy of the backup",
                   download->objects->location, name.text, download->piece.size, size);
    return download->piece.size == size;
}

bool admin_download_read(struct admin_download *download, uint8_t *to, size_t size)
{
    TORC_ASSERT(size <= download->size - download->at);
    while (size > 0) {
        size_t offset = download->at % ADMIN_BUCKET_PIECE_SIZE;
        if (offset == 0 && !fetch_piece(download))
            return false;
        size_t count = size < download->piece.size - offset ? size : download->piece.size - offset;
        memcpy(to, download->piece.data + offset, count);
        to += count;
        size -= count;
        download->at += count;
    }
    return true;
}

struct admin_text admin_download_describe(const struct admin_download *download, uint64_t first)
{
    uint64_t last = (download->at - (download->at > 0)) / ADMIN_BUCKET_PIECE_SIZE;
    first = first / ADMIN_BUCKET_PIECE_SIZE < last ? first / ADMIN_BUCKET_PIECE_SIZE : last;
    struct admin_text text =
        admin_text("%s/%s", download->objects->location, piece_name(download->folder, first).text);
    if (first < last)
        admin_text_add(&text, ", or an object after it up to number %" PRIu64 ",", last);
    return text;
}

void admin_download_close(struct admin_download *download)
{
    admin_objects_close(download->objects);
    base_builder_fini(&download->piece);
}
