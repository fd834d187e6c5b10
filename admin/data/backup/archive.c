#include "admin/data/backup/archive.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/json.h"
#include "lib/access/codec.h"
#include "admin/cli/progress.h"
#include "admin/cli/report.h"
#include "admin/data/backup/archive_settings.h"
#include "admin/data/objects/open.h"
#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/key.h"
#include "lib/base/whole_file.h"
#include "lib/collection/bundle.h"
#include "lib/collection/head.h"

enum {
    FORMAT = 6, /* Each format only adds to the one before, so one reader takes them all. */
    MANIFEST_SIZE_MAX = 64 << 10,
    BLOCK_HEAD_SIZE = 12,
    RECORD_HEAD_SIZE = 16,
    BLOCK_SIZE_WANTED = 1 << 20,
    BLOCK_SIZE_MAX = 128 << 20, /* Above the largest record, which ends a block. */
};

/* The flags of a record. Formats 1 and 2 have none. */
enum { IS_COLLECTION = 1, CONTINUES = 2, HAS_MORE = 4, FLAGS_ALL = 7 };

#define KEYS         ADMIN_ARCHIVE_KEYS
#define USERS        ADMIN_ARCHIVE_USERS
#define MANIFEST     ADMIN_ARCHIVE_MANIFEST
#define DRAFT_ENDING ".new"
#define NEW_MANIFEST MANIFEST DRAFT_ENDING

/* Computes the checksum of a block, with that of the block before in the place of its own. */
static uint64_t chain(uint8_t *block, size_t size, uint64_t before)
{
    base_put_le64(block, before);
    return base_hash(base_bytes_of(block, size));
}

/* The chain begins with the texts of the manifest, so it covers them too. It also covers the users, so
 * a manifest cannot lose them unnoticed. */
static uint64_t chain_start(const struct admin_manifest *manifest)
{
    return base_hash_seeded(base_bytes_text(manifest->taken),
                            base_hash(base_bytes_text(manifest->cluster)) ^
                                manifest->users_checksum);
}

json_t *admin_manifest_json(const struct admin_manifest *manifest)
{
    json_t *json =
        ADMIN_JSON("format", json_integer(manifest->format), "cluster", manifest->cluster, "taken",
                   manifest->taken, "keys", manifest->keys, "bytes", manifest->bytes, "checksum",
                   json_sprintf("%016" PRIx64, manifest->checksum));
    if (manifest->users > 0) {
        ADMIN_JSON_SET(json, "users", manifest->users, "users_checksum",
                       json_sprintf("%016" PRIx64, manifest->users_checksum));
    }
    if (manifest->collections > 0)
        ADMIN_JSON_SET(json, "collections", manifest->collections);
    if (manifest->code_rows > 0)
        ADMIN_JSON_SET(json, "code_rows", manifest->code_rows);
    if (manifest->timed_hashes > 0)
        ADMIN_JSON_SET(json, "timed_hashes", manifest->timed_hashes);
    if (manifest->extended_streams > 0)
        ADMIN_JSON_SET(json, "extended_streams", manifest->extended_streams);
    if (manifest->long_strings > 0)
        ADMIN_JSON_SET(json, "long_strings", manifest->long_strings);
    if (manifest->folder[0] != '\0')
        ADMIN_JSON_SET(json, "folder", manifest->folder);
    admin_archive_settings_write(&manifest->settings, json);
    return json;
}

static void count_record(struct admin_manifest *manifest, const struct admin_record *record)
{
    struct collection_bundle bundle;
    bool is_code = base_key_is_code(record->key);
    manifest->code_rows += is_code;
    manifest->keys += !record->has_more && !is_code;
    if (!record->is_collection || record->has_more)
        return;
    manifest->collections++;
    if (!collection_bundle_read(record->value, &bundle))
        return;
    manifest->timed_hashes += collection_head_is_timed(bundle.head);
    manifest->extended_streams += collection_head_is_extended(bundle.head);
    manifest->long_strings += collection_head_is_long_string(bundle.head);
}

/* ---- Writing ---- */

static bool is_unused(const char *dir)
{
    DIR *listing = opendir(dir);
    bool unused = listing != NULL;
    for (const struct dirent *entry; unused && (entry = readdir(listing)) != NULL;) {
        const char *name = entry->d_name;
        unused = name[0] == '.' || strcmp(name, "lost+found") == 0 || strcmp(name, KEYS) == 0 ||
                 strcmp(name, USERS) == 0 || strcmp(name, NEW_MANIFEST) == 0;
    }
    if (listing != NULL)
        closedir(listing);
    return unused;
}

bool admin_archive_is_occupied(const char *dir)
{
    return admin_objects_is_remote(dir) ? admin_archive_exists(dir)
                                        : access(dir, F_OK) == 0 && !is_unused(dir);
}

bool admin_archive_create(struct admin_archive *archive, const char *dir)
{
    *archive = (struct admin_archive){
        .dir = dir, .dir_fd = -1, .block = base_builder_empty(base_allocator_system())};
    archive->manifest.format = FORMAT;
    base_builder_resize(&archive->block, BLOCK_HEAD_SIZE);
    if (admin_objects_is_remote(dir)) {
        bool good = admin_upload_open(&archive->upload, dir);
        memcpy(archive->manifest.folder, archive->upload.folder, ADMIN_BUCKET_FOLDER_SIZE);
        return good;
    }
    if (mkdir(dir, 0700) == 0 || errno == EEXIST)
        archive->dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (archive->dir_fd < 0)
        return admin_cannot_be(archive->dir, "written");
    bool is_taken = !admin_lock(archive->dir_fd);
    if (is_taken || !is_unused(dir)) {
        return admin_fail_false("%s %s; give each backup a new directory", dir,
                                is_taken ? "is being written by another backup" : "is not empty");
    }
    unlinkat(archive->dir_fd, USERS, 0);
    int fd = openat(archive->dir_fd, KEYS, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    archive->file = fd < 0 ? NULL : fdopen(fd, "w");
    return archive->file != NULL || admin_cannot_be(archive->dir, "written");
}

static bool is_upload(const struct admin_archive *archive)
{
    return archive->upload.objects != NULL;
}

void admin_archive_set_cancel(struct admin_archive *archive, bool (*is_cancelled)(void *context),
                              void *context)
{
    if (!is_upload(archive))
        return;
    archive->upload.objects->is_cancelled = is_cancelled;
    archive->upload.objects->cancel_context = context;
}

static bool write_users(const struct admin_archive *archive, struct base_bytes bytes)
{
    int fd = openat(archive->dir_fd, USERS, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "w");
    bool good = (file != NULL && fwrite(bytes.data, bytes.size, 1, file) == 1 &&
                 fflush(file) == 0 && fsync(fd) == 0) ||
                admin_cannot_be(archive->dir, "written");
    if (file != NULL)
        fclose(file);
    return good;
}

bool admin_archive_set_users(struct admin_archive *archive, const struct access_record *record)
{
    const struct access_record users = {
        .version = record->version, .user_count = record->user_count, .users = record->users};
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    if (users.user_count == 0)
        return true;
    access_record_encode(&users, &bytes);
    archive->manifest.users = users.user_count;
    archive->manifest.users_checksum = base_hash(base_builder_bytes(&bytes));
    bool good = is_upload(archive)
                    ? admin_upload_users(&archive->upload, base_builder_bytes(&bytes))
                    : write_users(archive, base_builder_bytes(&bytes));
    base_builder_fini(&bytes);
    return good;
}

static bool write_block(struct admin_archive *archive)
{
    size_t size = archive->block.size;
    if (archive->manifest.bytes == 0)
        archive->manifest.checksum = chain_start(&archive->manifest);
    if (size == BLOCK_HEAD_SIZE)
        return true;
    base_put_le32(archive->block.data + 8, (uint32_t)size);
    archive->manifest.checksum = chain(archive->block.data, size, archive->manifest.checksum);
    base_put_le64(archive->block.data, archive->manifest.checksum);
    archive->manifest.bytes += size;
    archive->block.size = BLOCK_HEAD_SIZE;
    if (is_upload(archive))
        return admin_upload_keys(&archive->upload, base_bytes_of(archive->block.data, size));
    return fwrite(archive->block.data, size, 1, archive->file) == 1 ||
           admin_cannot_be(archive->dir, "written");
}

bool admin_archive_add(struct admin_archive *archive, const struct admin_record *record)
{
    size_t size = RECORD_HEAD_SIZE + record->key.size + record->value.size;
    uint8_t *at = base_builder_grow(&archive->block, size);
    base_put_le32(at, (uint32_t)record->key.size);
    at[3] = (uint8_t)((record->is_collection ? IS_COLLECTION : 0) |
                      (record->continues ? CONTINUES : 0) | (record->has_more ? HAS_MORE : 0));
    base_put_le32(at + 4, (uint32_t)record->value.size);
    base_put_le64(at + 8, record->expiry_ms);
    memcpy(at + RECORD_HEAD_SIZE, record->key.data, record->key.size);
    if (record->value.size > 0)
        memcpy(at + RECORD_HEAD_SIZE + record->key.size, record->value.data, record->value.size);
    count_record(&archive->manifest, record);
    return archive->block.size < BLOCK_SIZE_WANTED || write_block(archive);
}

static bool write_manifest(const struct admin_archive *archive, struct base_bytes text)
{
    const struct admin_text path = admin_path(archive->dir, MANIFEST);
    errno = ENAMETOOLONG;
    if (path.text[0] == '\0')
        return admin_cannot_be(archive->dir, "written");
    const struct base_whole_file file = {
        .path = path.text, .mode = 0600, .draft_ending = DRAFT_ENDING};
    bool good = base_whole_file_write(&file, &text, 1) == BASE_WHOLE_FILE_WRITTEN ||
                admin_cannot_be(archive->dir, "written");
    int parent_fd = openat(archive->dir_fd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent_fd >= 0) {
        (void)fsync(parent_fd); /* Above a mount point this may fail, and is not needed. */
        close(parent_fd);
    }
    return good;
}

static bool store_manifest(struct admin_archive *archive)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    json_t *json = admin_manifest_json(&archive->manifest);
    char *text = json_dumps(json, JSON_INDENT(2));
    TORC_ASSERT(text != NULL);
    base_builder_format(&bytes, "%s\n", text);
    bool good = is_upload(archive)
                    ? admin_upload_finish(&archive->upload, base_builder_bytes(&bytes))
                    : write_manifest(archive, base_builder_bytes(&bytes));
    base_builder_fini(&bytes);
    free(text);
    json_decref(json);
    return good;
}

static bool sync_keys(struct admin_archive *archive)
{
    if (is_upload(archive))
        return admin_upload_flush(&archive->upload);
    if (fflush(archive->file) != 0 || fsync(fileno(archive->file)) != 0)
        return admin_cannot_be(archive->dir, "written");
    (void)posix_fadvise(fileno(archive->file), 0, 0, POSIX_FADV_DONTNEED);
    return true;
}

bool admin_archive_finish(struct admin_archive *archive)
{
    archive->is_finished =
        write_block(archive) && sync_keys(archive) &&
        admin_archive_read(archive->dir, &archive->manifest, "verifying", NULL, NULL) &&
        store_manifest(archive);
    return archive->is_finished;
}

void admin_archive_close(struct admin_archive *archive)
{
    if (archive->file != NULL && !archive->is_finished) {
        unlinkat(archive->dir_fd, KEYS, 0);
        unlinkat(archive->dir_fd, USERS, 0);
    }
    if (archive->file != NULL)
        fclose(archive->file);
    if (archive->dir_fd >= 0)
        close(archive->dir_fd);
    if (is_upload(archive))
        admin_upload_close(&archive->upload);
    base_builder_fini(&archive->block);
}

/* ---- Deleting ---- */

static const char *const file_names[] = {MANIFEST, NEW_MANIFEST, USERS, KEYS, ADMIN_ARCHIVE_SPOOL};
enum { FILE_COUNT = sizeof(file_names) / sizeof(file_names[0]) };

bool admin_archive_has_only_its_files(const char *dir)
{
    struct stat facts;
    DIR *listing = lstat(dir, &facts) == 0 && S_ISDIR(facts.st_mode) ? opendir(dir) : NULL;
    bool known = listing != NULL;
    for (const struct dirent *entry; known && (entry = readdir(listing)) != NULL;) {
        known = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0;
        for (size_t i = 0; i < FILE_COUNT; i++)
            known = known || strcmp(entry->d_name, file_names[i]) == 0;
    }
    if (listing != NULL)
        closedir(listing);
    return known;
}

bool admin_archive_owns(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    size_t i = 0;
    while (i < FILE_COUNT && strcmp(name, file_names[i]) != 0)
        i++;
    return i < FILE_COUNT &&
           admin_archive_exists(admin_text("%.*s.", (int)(name - path), path).text);
}

bool admin_archive_delete(const char *dir)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        return true;
    bool good = fd >= 0;
    for (size_t i = 0; good && i < FILE_COUNT; i++)
        good = unlinkat(fd, file_names[i], 0) == 0 || errno == ENOENT;
    good = (good && rmdir(dir) == 0) || admin_cannot_be(dir, "deleted");
    if (fd >= 0)
        close(fd);
    return good;
}

/* ---- Reading ---- */

static bool has_manifest_object(const char *location)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    struct admin_objects *objects = admin_objects_try(location);
    bool exists = objects != NULL &&
                  admin_objects_get(objects, MANIFEST, &bytes) == ADMIN_OBJECTS_OK &&
                  bytes.size > 0;
    admin_objects_close(objects);
    base_builder_fini(&bytes);
    return exists;
}

bool admin_archive_exists(const char *dir)
{
    return admin_objects_is_remote(dir) ? has_manifest_object(dir)
                                        : access(admin_path(dir, MANIFEST).text, F_OK) == 0;
}

/* False: the bucket has failed, which is printed. Otherwise `error` says why there is no JSON, if so. */
static bool load_manifest(const char *dir, json_error_t *error, json_t **ret_json)
{
    if (!admin_objects_is_remote(dir)) {
        struct admin_text path = admin_text("%s/" MANIFEST, dir);
        *ret_json = json_load_file(path.text, JSON_REJECT_DUPLICATES, error);
        return true;
    }
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    struct admin_objects *objects = admin_bucket_open(dir);
    if (objects == NULL)
        return false;
    enum admin_objects_status status =
        admin_objects_get_front(objects, MANIFEST, MANIFEST_SIZE_MAX, &bytes);
    *ret_json = bytes.size > 0 ? json_loadb((const char *)bytes.data, bytes.size,
                                            JSON_REJECT_DUPLICATES, error)
                               : NULL;
    if (status == ADMIN_OBJECTS_FAILED)
        admin_fail("%s", objects->failure.text);
    else if (bytes.size == 0)
        ADMIN_STORE(error->text,
                    status == ADMIN_OBJECTS_OK ? "the backup is being deleted" : "it is missing");
    admin_objects_close(objects);
    base_builder_fini(&bytes);
    return status != ADMIN_OBJECTS_FAILED;
}

bool admin_archive_manifest(const char *dir, struct admin_manifest *ret_manifest)
{
    json_error_t error;
    json_t *json;
    const char *cluster, *taken, *checksum, *users_checksum = "0", *folder = "";
    json_int_t keys, bytes, users = 0, collections = 0, code_rows = 0, timed_hashes = 0,
                            extended = 0, long_strings = 0;
    if (!load_manifest(dir, &error, &json))
        return false;
    bool good = false;
    json_int_t format = admin_json_get_number(json, "format");
    if (format > FORMAT) {
        admin_fail("a newer torc has made the backup in %s; restore it with that version", dir);
    } else if (json == NULL ||
               json_unpack_ex(json, &error, 0,
                              "{s:s, s:s, s:I, s:I, s:s, s?I, s?s, s?I, s?I, s?I, s?I, s?I, s?s}",
                              "cluster", &cluster, "taken", &taken, "keys", &keys, "bytes", &bytes,
                              "checksum", &checksum, "users", &users, "users_checksum",
                              &users_checksum, "collections", &collections, "code_rows", &code_rows,
                              "timed_hashes", &timed_hashes, "extended_streams", &extended,
                              "long_strings", &long_strings, "folder", &folder) != 0) {
        admin_fail("%s holds no finished backup (" MANIFEST ": %s)", dir, error.text);
    } else if (folder[0] == '\0' && admin_objects_is_remote(dir)) {
        admin_fail("%s is a copy of a backup's directory; copy it to a directory again to use it",
                   dir);
    } else {
        *ret_manifest = (struct admin_manifest){
            .format = (int)format,
            .keys = (uint64_t)keys,
            .bytes = (uint64_t)bytes,
            .checksum = strtoull(checksum, NULL, 16),
            .collections = (uint64_t)collections,
            .code_rows = (uint64_t)code_rows,
            .timed_hashes = (uint64_t)timed_hashes,
            .extended_streams = (uint64_t)extended,
            .long_strings = (uint64_t)long_strings,
            .users = (uint64_t)users,
            .users_checksum = users == 0 ? 0 : strtoull(users_checksum, NULL, 16)};
        ADMIN_STORE(ret_manifest->cluster, "%.*s", (int)strspn(cluster, "0123456789abcdef"),
                    cluster);
        ADMIN_STORE(ret_manifest->taken, "%.*s", (int)strspn(taken, "0123456789-:TZ"), taken);
        ADMIN_STORE(ret_manifest->folder, "%.*s", (int)strspn(folder, "0123456789abcdef"), folder);
        good = admin_archive_settings_read(json, &ret_manifest->settings);
        if (!good)
            admin_fail("the settings in %s/" MANIFEST
                       " are damaged; use another copy of the backup, "
                       "or delete the fields settings and settings_checksum from that file",
                       dir);
    }
    json_decref(json);
    return good;
}

static bool read_users(const char *path, struct base_builder *bytes)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return admin_cannot_be(path, "read");
    uint8_t *room = base_builder_resize(bytes, ACCESS_ENCODED_SIZE_MAX + 1);
    bytes->size = fread(room, 1, bytes->size, file);
    fclose(file);
    return true;
}

bool admin_archive_users(const char *dir, const struct admin_manifest *manifest,
                         struct access_record *record)
{
    bool has_objects = manifest->folder[0] != '\0';
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    if (manifest->users == 0)
        return true;
    struct admin_text name = admin_text("%s%s" USERS, manifest->folder, has_objects ? "/" : "");
    struct admin_text path = admin_text("%s/%s", dir, name.text);
    bool is_read =
        has_objects ? admin_bucket_get(dir, name.text, &bytes) : read_users(path.text, &bytes);
    bool good = is_read && base_hash(base_builder_bytes(&bytes)) == manifest->users_checksum &&
                access_record_decode(base_builder_bytes(&bytes), record) == TORC_OK &&
                record->user_count == manifest->users;
    if (is_read && !good)
        admin_fail("%s is damaged: it is not the file that " MANIFEST
                   " describes; use another copy of the backup",
                   path.text);
    base_builder_fini(&bytes);
    return good;
}

static bool has_its_users(const char *dir, const struct admin_manifest *manifest)
{
    struct access_record record;
    access_record_init(&record, base_allocator_system());
    bool good = admin_archive_users(dir, manifest, &record);
    access_record_fini(&record);
    return good;
}

struct reader {
    FILE *file;
    struct admin_download download; /* Instead of the file. */
    struct base_builder block;
    size_t at;
    struct admin_manifest seen;
    bool has_more;     /* The last record was a part of a collection, and not its last one. */
    uint64_t key_hash; /* The hash of that record's key. */
};

static bool reader_open(struct reader *reader, const char *dir,
                        const struct admin_manifest *manifest, const char *path)
{
    const struct base_builder empty = base_builder_empty(base_allocator_system());
    *reader = (struct reader){.block = empty, .seen.checksum = chain_start(manifest)};
    if (manifest->folder[0] != '\0') {
        reader->download = (struct admin_download){.objects = admin_bucket_open(dir),
                                                   .folder = manifest->folder,
                                                   .size = manifest->bytes,
                                                   .piece = empty};
        return reader->download.objects != NULL;
    }
    reader->file = fopen(path, "re");
    return reader->file != NULL || admin_cannot_be(path, "read");
}

/* The next four functions return NULL, or what is wrong. "": that is printed already. */
static const char *read_bytes(struct reader *reader, uint8_t *to, size_t size)
{
    static const char too_short[] = "the file ends too early";
    if (reader->file != NULL)
        return fread(to, size, 1, reader->file) == 1 ? NULL
               : ferror(reader->file)                ? strerror(errno)
                                                     : too_short;
    if (size > reader->download.size - reader->download.at)
        return too_short;
    return admin_download_read(&reader->download, to, size) ? NULL : "";
}

static const char *read_block(struct reader *reader)
{
    uint8_t head[BLOCK_HEAD_SIZE];
    const char *flaw = read_bytes(reader, head, sizeof(head));
    if (flaw != NULL)
        return flaw;
    size_t size = base_get_le32(head + 8);
    if (size <= BLOCK_HEAD_SIZE || size > BLOCK_SIZE_MAX)
        return "a block has a wrong size";
    uint8_t *block = base_builder_resize(&reader->block, size);
    memcpy(block, head, sizeof(head));
    flaw = read_bytes(reader, block + sizeof(head), size - sizeof(head));
    if (flaw != NULL)
        return flaw;
    reader->seen.checksum = chain(block, size, reader->seen.checksum);
    if (reader->seen.checksum != base_get_le64(head))
        return reader->seen.bytes == 0 ? "the first block, or " MANIFEST ", has a wrong checksum"
                                       : "a block has a wrong checksum";
    reader->seen.bytes += size;
    reader->at = BLOCK_HEAD_SIZE;
    return NULL;
}

static const char *check_part(struct reader *reader, const struct admin_record *record)
{
    struct collection_bundle bundle;
    if (record->continues != reader->has_more ||
        (record->continues && base_hash(record->key) != reader->key_hash))
        return "the parts of a collection do not follow each other";
    if (record->is_collection && !collection_bundle_read(record->value, &bundle))
        return "a part of a collection does not decode";
    reader->has_more = record->has_more;
    reader->key_hash = record->has_more ? base_hash(record->key) : 0;
    return NULL;
}

static const char *read_record(struct reader *reader, struct admin_record *ret_record)
{
    const char *flaw = reader->at == reader->block.size ? read_block(reader) : NULL;
    if (flaw != NULL)
        return flaw;
    const uint8_t *at = reader->block.data + reader->at;
    size_t rest = reader->block.size - reader->at;
    if (rest < RECORD_HEAD_SIZE)
        return "a record is cut off";
    size_t key_size = base_get_le32(at) & 0xffffff, value_size = base_get_le32(at + 4);
    if (key_size == 0 || key_size + value_size > rest - RECORD_HEAD_SIZE)
        return "a record has a wrong size";
    uint8_t flags = at[3];
    bool is_code = base_key_is_code(base_bytes_of(at + RECORD_HEAD_SIZE, key_size));
    if (flags > FLAGS_ALL || (flags != 0 && ((flags & IS_COLLECTION) == 0 || is_code)))
        return "a record has wrong flags";
    *ret_record =
        (struct admin_record){.key = base_bytes_of(at + RECORD_HEAD_SIZE, key_size),
                              .value = base_bytes_of(at + RECORD_HEAD_SIZE + key_size, value_size),
                              .expiry_ms = base_get_le64(at + 8),
                              .is_collection = flags != 0,
                              .continues = (flags & CONTINUES) != 0,
                              .has_more = (flags & HAS_MORE) != 0};
    reader->at += RECORD_HEAD_SIZE + key_size + value_size;
    count_record(&reader->seen, ret_record);
    return check_part(reader, ret_record);
}

bool admin_archive_read(const char *dir, const struct admin_manifest *manifest, const char *label,
                        admin_record_taker take, void *context)
{
    struct admin_text path = admin_text("%s/" KEYS, dir);
    struct admin_progress progress;
    struct reader reader;
    if (!has_its_users(dir, manifest) || !reader_open(&reader, dir, manifest, path.text))
        return false;
    admin_progress_start(&progress, stderr, label, "keys", manifest->keys);
    const char *flaw = NULL;
    bool good = true;
    while (good &&
           (reader.seen.keys < manifest->keys || reader.seen.code_rows < manifest->code_rows)) {
        struct admin_record record;
        flaw = read_record(&reader, &record);
        good = flaw == NULL && (take == NULL || take(context, &record));
        admin_progress_show(&progress, reader.seen.keys);
    }
    admin_progress_end(&progress, reader.seen.keys);
    if (good &&
        (reader.at != reader.block.size || (reader.file != NULL && fgetc(reader.file) != EOF) ||
         reader.seen.bytes != manifest->bytes || reader.seen.checksum != manifest->checksum ||
         reader.seen.keys != manifest->keys || reader.seen.code_rows != manifest->code_rows ||
         reader.seen.collections != manifest->collections ||
         reader.seen.extended_streams != manifest->extended_streams ||
         reader.seen.long_strings != manifest->long_strings ||
         reader.seen.timed_hashes != manifest->timed_hashes))
        flaw = "it is not the file that " MANIFEST " describes";
    if (flaw != NULL && reader.file == NULL)
        path = admin_download_describe(&reader.download, reader.seen.bytes);
    if (flaw != NULL && flaw[0] != '\0')
        admin_fail("%s is damaged after byte %" PRIu64 ": %s; use another copy of the backup",
                   path.text, reader.seen.bytes, flaw);
    if (reader.file != NULL)
        fclose(reader.file);
    else
        admin_download_close(&reader.download);
    base_builder_fini(&reader.block);
    return good && flaw == NULL;
}
