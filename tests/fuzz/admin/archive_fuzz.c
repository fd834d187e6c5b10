/*
 * Reads a backup with any content. The input is one byte of flags, the text of backup.json up to a
 * zero byte, and keys.torc. Unless the flags say otherwise, the test corrects the checksums, so that
 * the input gets past them. A backup that is accepted must have exactly the records of its manifest.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/data/backup/archive.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "tests/lib/scratch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { KEEPS_CHECKSUMS = 1, KEEPS_SIZES = 2 };
enum { BLOCK_HEAD_SIZE = 12, RECORD_HEAD_SIZE = 16 };

static char dir[SCRATCH_PATH_SIZE];

static void remove_dir(void)
{
    scratch_remove(dir);
}

/* Drops the reader's complaints about thousands of bad files. */
static ssize_t print_assertions(void *cookie, const char *line, size_t size)
{
    (void)cookie;
    bool is_assertion = memmem(line, size, "assertion", strlen("assertion")) != NULL;
    return is_assertion ? write(STDERR_FILENO, line, size) : (ssize_t)size;
}

/* Some file systems sync a file that is cut to nothing and written again, so this cuts last. */
static void write_file(const char *name, const uint8_t *data, size_t size)
{
    char path[SCRATCH_PATH_SIZE + 16];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    bool good =
        fd >= 0 && write(fd, data, size) == (ssize_t)size && ftruncate(fd, (off_t)size) == 0;
    TORC_ASSERT(good);
    close(fd);
}

/* Gives each block its checksum, and the manifest the last one. Returns the number of blocks. */
static size_t correct(uint8_t *keys, size_t size, uint8_t flags, struct admin_manifest *manifest)
{
    uint64_t checksum = base_hash_seeded(base_bytes_text(manifest->taken),
                                         base_hash(base_bytes_text(manifest->cluster)));
    size_t count = 0;
    for (size_t at = 0, block; size - at >= BLOCK_HEAD_SIZE; at += block, count++) {
        block = base_get_le32(keys + at + 8);
        if (block > size - at && (flags & KEEPS_SIZES) == 0)
            base_put_le32(keys + at + 8, (uint32_t)(block = size - at));
        if (block < BLOCK_HEAD_SIZE || block > size - at)
            break;
        base_put_le64(keys + at, checksum);
        checksum = base_hash(base_bytes_of(keys + at, block));
        base_put_le64(keys + at, checksum);
    }
    manifest->checksum = checksum;
    if ((flags & KEEPS_SIZES) == 0)
        manifest->bytes = size;
    return count;
}

struct seen {
    uint64_t keys, bytes, hash;
    size_t file_size;
};

static bool take_record(void *context, const struct admin_record *record)
{
    struct seen *seen = context;
    seen->keys += !record->has_more;
    seen->bytes += RECORD_HEAD_SIZE + record->key.size + record->value.size;
    TORC_ASSERT(record->key.size > 0);
    TORC_ASSERT(BLOCK_HEAD_SIZE + seen->bytes <= seen->file_size);
    seen->hash = base_hash_seeded(record->value, base_hash(record->key)); /* Reads every byte. */
    return true;
}

static void read_keys(struct admin_manifest *manifest, uint8_t flags, struct base_bytes given)
{
    uint8_t *keys = malloc(given.size + 1);
    TORC_ASSERT(keys != NULL);
    memcpy(keys, given.data, given.size);
    bool corrects = (flags & KEEPS_CHECKSUMS) == 0;
    size_t blocks = corrects ? correct(keys, given.size, flags, manifest) : 0;
    write_file("keys.torc", keys, given.size);
    free(keys);
    struct seen seen = {.file_size = given.size};
    if (!admin_archive_read(dir, manifest, "reading", take_record, &seen))
        return;
    TORC_ASSERT(seen.keys == manifest->keys);
    TORC_ASSERT(!corrects || seen.bytes + blocks * BLOCK_HEAD_SIZE == given.size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    if (dir[0] == '\0') {
        scratch_make(dir);
        atexit(remove_dir);
        stderr = fopencookie(NULL, "w", (cookie_io_functions_t){.write = print_assertions});
        TORC_ASSERT(stderr != NULL);
        setlinebuf(stderr);
    }
    size_t text = strnlen((const char *)data + 1, size - 1);
    size_t keys_at = text + 2 < size ? text + 2 : size;
    struct admin_manifest manifest;
    write_file("backup.json", data + 1, text);
    if (admin_archive_manifest(dir, &manifest))
        read_keys(&manifest, data[0], base_bytes_of(data + keys_at, size - keys_at));
    return 0;
}
