#include "admin/data/redis/records.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/data/redis/trees.h"
#include "lib/base/key.h"
#include "lib/collection/fields.h"
#include "router/resp/empty_key.h"

enum { PIECE_SHARE = 32 }; /* One read of the file takes this share of the workspace's memory. */

#define FETCH_AGAIN "Copy it again, or get a new one with `redis-cli --rdb FILE`"

bool admin_rdb_open(struct admin_rdb *rdb, const char *path)
{
    struct stat facts;
    /* Without O_NONBLOCK, a named pipe would wait for its writer. */
    *rdb = (struct admin_rdb){.path = path, .fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
    if (rdb->fd < 0 || fstat(rdb->fd, &facts) != 0) {
        admin_fail("%s cannot be read: %s", path, strerror(errno));
    } else if (S_ISDIR(facts.st_mode)) {
        admin_fail("%s is a directory; name RDB files, such as dump.rdb. %s takes a backup of torc",
                   path, ADMIN_COMMAND("restore"));
    } else if (!S_ISREG(facts.st_mode)) {
        admin_fail("%s is no regular file, and cannot be read twice; save its bytes to a file",
                   path);
    } else {
        rdb->size = (uint64_t)facts.st_size;
        return true;
    }
    admin_rdb_close(rdb);
    return false;
}

void admin_rdb_close(struct admin_rdb *rdb)
{
    if (rdb->fd >= 0)
        close(rdb->fd);
    rdb->fd = -1;
}

/* ---- Flaws ---- */

static const char *foreign_text(const uint8_t magic[RDB_MAGIC_SIZE])
{
    static const char *const texts[][2] = {
        {"\x1f\x8b", "gzip has compressed it, so unpack it first"},
        {"\x28\xb5\x2f\xfd", "zstd has compressed it, so unpack it first"},
        {"\xfd\x37zXZ", "xz has compressed it, so unpack it first"},
        {"BZh", "bzip2 has compressed it, so unpack it first"},
        {"PK\3\4", "it is a zip archive, so unpack it first"},
        {"*",
         "it has commands, as an append-only file does; `redis-cli --rdb FILE` gets an RDB file"},
        {"file ", "it lists append-only files; `redis-cli --rdb FILE` gets an RDB file"},
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        if (memcmp(magic, texts[i][0], strlen(texts[i][0])) == 0)
            return texts[i][1];
    }
    return "it does not begin with REDIS or VALKEY and a version";
}

static void flaw_print(const char *path, const struct rdb_file *file, int error)
{
    struct admin_text at = admin_count(file->entry_offset);
    struct admin_text size = admin_count(file->config.source.size);
    switch (file->flaw) {
    case RDB_FLAW_UNREADABLE:
        admin_fail("%s cannot be read: %s", path,
                   error == 0 ? "it has become shorter meanwhile" : strerror(error));
        break;
    case RDB_FLAW_FOREIGN:
        admin_fail("%s is no RDB file: %s", path, foreign_text(file->facts.magic));
        break;
    case RDB_FLAW_VERSION:
        admin_fail("%s has RDB version %u, and torc reads %d to %d of Redis and %d to %d of Valkey",
                   path, file->facts.version, RDB_VERSION_MIN, RDB_VERSION_MAX,
                   RDB_VERSION_VALKEY_MIN, RDB_VERSION_VALKEY_MAX);
        break;
    case RDB_FLAW_TRUNCATED:
        admin_fail("%s is truncated: it stops after %s bytes, before its end mark and "
                   "checksum. " FETCH_AGAIN,
                   path, size.text);
        break;
    case RDB_FLAW_OVERRUN:
        admin_fail(
            "%s is damaged or truncated: the entry at byte %s reaches past its end. " FETCH_AGAIN,
            path, at.text);
        break;
    case RDB_FLAW_CHECKSUM:
        admin_fail("%s is damaged: its checksum does not match its bytes. " FETCH_AGAIN, path);
        break;
    case RDB_FLAW_UNKNOWN_FORM:
        admin_fail("%s has an entry of the unknown type %u at byte %s%s", path, file->form, at.text,
                   file->facts.has_checksum ? ", and torc cannot pass over it"
                                            : ". It has no checksum, so it may be damaged");
        break;
    case RDB_FLAW_TRAILING:
        admin_fail("%s continues behind its end mark at byte %s, as an append-only file does, and "
                   "torc would miss those writes; `redis-cli --rdb FILE` gets a plain RDB file",
                   path, at.text);
        break;
    case RDB_FLAW_SLOT_IMPORT:
        admin_fail("%s was saved while a slot moved to its node, so it has only a part of that "
                   "slot; save all primaries again when no slot moves",
                   path);
        break;
    default:
        admin_fail("%s is damaged: the entry at byte %s does not decode, or has an element "
                   "twice. " FETCH_AGAIN,
                   path, at.text);
    }
}

/* ---- Reading ---- */

struct run {
    const struct admin_rdb *rdb;
    const struct admin_reading *reading;
    struct rdb_file file;
    struct admin_trees trees;
    struct collection collection;
    struct base_builder key;
    int error; /* The errno of a failed read. */
};

static bool bytes_read(void *context, uint64_t offset, uint8_t *to, size_t size)
{
    struct run *run = context;
    if (run->reading->advance != NULL)
        run->reading->advance(run->reading->context, offset);
    for (size_t done = 0; done < size;) {
        ssize_t got = pread(run->rdb->fd, to + done, size - done, (off_t)(offset + done));
        if (got <= 0) {
            run->error = got < 0 ? errno : 0;
            return false;
        }
        done += (size_t)got;
    }
    return true;
}

static struct admin_record record_of(struct run *run, const struct rdb_entry *entry)
{
    struct base_bytes name = router_key_stored(entry->name);
    uint8_t *at = base_builder_resize(&run->key, BASE_KEY_HEAD_SIZE + name.size);
    struct admin_record record = {.key = base_key_write(at, (uint8_t)entry->database, name),
                                  .value = entry->string};
    if (entry->expires)
        record.expiry_ms = entry->expiry_ms < 1 ? 1 : (uint64_t)entry->expiry_ms;
    return record;
}

/* False: a temporary file or a function of the reading has failed. */
static bool entry_give(struct run *run, struct rdb_entry *entry)
{
    const struct admin_reading *reading = run->reading;
    struct admin_record record = {.expiry_ms = 0};
    enum torc_status status = run->trees.has_failed ? TORC_IO : TORC_OK;
    if (status == TORC_OK && reading->skips != NULL && reading->skips(reading->context, entry)) {
        admin_trees_clear(&run->trees);
        return true;
    }
    entry->has_timed_fields = entry->lack == RDB_LACK_NONE && entry->type == BASE_TYPE_HASH &&
                              (run->trees.timed_count > 0 || collection_is_timed(&run->collection));
    if (status == TORC_OK && entry->lack == RDB_LACK_NONE) {
        record = record_of(run, entry);
        if (entry->type != BASE_TYPE_STRING)
            status = admin_trees_give(&run->trees, &run->collection, record, reading->take,
                                      reading->context);
        else if (reading->take != NULL && !reading->take(reading->context, &record))
            status = TORC_IO;
    }
    admin_trees_clear(&run->trees);
    if (status == TORC_MALFORMED)
        rdb_file_refuse(&run->file);
    if (status == TORC_TOO_LARGE) {
        entry->lack = RDB_LACK_VALUE_SIZE;
        record.key.size = 0;
    } else if (status != TORC_OK) {
        return status != TORC_IO;
    }
    return reading->see == NULL || reading->see(reading->context, entry, record.key);
}

enum torc_status admin_rdb_read(struct admin_rdb *rdb, const struct admin_reading *reading)
{
    const struct admin_workspace *space = reading->space;
    struct run run = {.rdb = rdb, .reading = reading, .key = base_builder_empty(space->allocator)};
    struct rdb_entry entry;
    enum torc_status status = TORC_OK;
    admin_trees_init(&run.trees, space);
    collection_init(&run.collection,
                    &(struct collection_config){.allocator = space->allocator,
                                                .value_size_max = reading->value_size_max,
                                                .page_size = reading->page_size});
    rdb_file_open(&run.file, &(struct rdb_file_config){.allocator = space->allocator,
                                                       .source = {bytes_read, &run, rdb->size,
                                                                  space->memory_max / PIECE_SHARE},
                                                       .key_size_max = reading->key_size_max,
                                                       .value_size_max = reading->value_size_max,
                                                       .string_size_max = reading->string_size_max,
                                                       .spill = &run.trees.spill});
    while (status == TORC_OK && rdb_file_next(&run.file, &run.collection, &entry)) {
        status = entry_give(&run, &entry) ? TORC_OK : TORC_IO;
        run.collection.trouble = TORC_OK; /* Otherwise the next collection would inherit it. */
    }
    if (status == TORC_OK && rdb_file_judge(&run.file) != RDB_FLAW_NONE) {
        if (reading->interrupt != NULL)
            reading->interrupt(reading->context);
        flaw_print(rdb->path, &run.file, run.error);
        status = TORC_MALFORMED;
    }
    rdb->facts = run.file.facts;
    rdb_file_close(&run.file);
    collection_fini(&run.collection);
    admin_trees_fini(&run.trees);
    base_builder_fini(&run.key);
    return status;
}
