#include "admin/data/backup/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "admin/data/backup/archive.h"
#include "admin/cli/report.h"
#include "lib/base/hash.h"

/* The index has one for each page, in ascending order. */
struct entry {
    struct admin_page_name name;
    uint64_t offset, size, hash;
};

#define NOT_KEPT "the pages of collections cannot be kept in %s: %s"

/* Not all file systems have O_TMPFILE. There the file has a name for a moment. Others may write to the
 * directory, so a file that has the name already is never opened. */
FILE *admin_spool_file_make(const char *dir)
{
    int fd = open(dir, O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
    if (fd < 0) {
        struct admin_text path = admin_text("%s/" ADMIN_ARCHIVE_SPOOL, dir);
        (void)unlink(path.text);
        fd = open(path.text, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (fd >= 0)
            (void)unlink(path.text);
    }
    FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;
    if (file == NULL && fd >= 0)
        close(fd);
    return file;
}

bool admin_spool_file_read(FILE *file, uint64_t offset, void *to, size_t size)
{
    ssize_t got = fflush(file) == 0 ? pread(fileno(file), to, size, (off_t)offset) : -1;
    if (got >= 0 && got != (ssize_t)size)
        errno = EIO;
    return got == (ssize_t)size;
}

bool admin_spool_add(struct admin_spool *spool, struct admin_page_name name, struct base_bytes page)
{
    const struct entry entry = {name, spool->size, page.size, base_hash(page)};
    if (spool->pages == NULL)
        spool->pages = admin_spool_file_make(spool->dir);
    if (spool->pages != NULL && spool->index == NULL)
        spool->index = admin_spool_file_make(spool->dir);
    if (spool->index == NULL || fwrite(page.data, 1, page.size, spool->pages) != page.size ||
        fwrite(&entry, sizeof(entry), 1, spool->index) != 1)
        return admin_fail_false(NOT_KEPT, spool->dir, strerror(errno));
    spool->count++;
    spool->size += page.size;
    return true;
}

static bool file_read(const struct admin_spool *spool, FILE *file, uint64_t offset, void *to,
                      size_t size)
{
    return admin_spool_file_read(file, offset, to, size) ||
           admin_fail_false(NOT_KEPT, spool->dir, strerror(errno));
}

static int names_compare(struct admin_page_name a, struct admin_page_name b)
{
    if (a.token != b.token)
        return a.token < b.token ? -1 : 1;
    if (a.id != b.id)
        return a.id < b.id ? -1 : 1;
    return (a.number > b.number) - (a.number < b.number);
}

/* A binary search. The numbers of a collection's pages seldom have gaps, so the first probe is as far from
 * the last page found as the numbers are apart. */
static enum torc_status entry_find(struct admin_spool *spool, struct admin_page_name name,
                                   struct entry *entry)
{
    uint64_t first = 0, end = spool->count;
    uint64_t at = spool->found_at + (name.number - spool->found_number);
    while (first < end) {
        if (at < first || at >= end)
            at = first + (end - first) / 2;
        if (!file_read(spool, spool->index, at * sizeof(*entry), entry, sizeof(*entry)))
            return TORC_IO;
        int order = names_compare(entry->name, name);
        if (order == 0) {
            spool->found_at = at;
            spool->found_number = name.number;
            return TORC_OK;
        }
        if (order < 0)
            first = at + 1;
        else
            end = at;
    }
    return TORC_NOT_FOUND;
}

enum torc_status admin_spool_get(struct admin_spool *spool, struct admin_page_name name,
                                 struct base_builder *page)
{
    static const char changed[] = "the disk returns other bytes than it got";
    struct entry entry;
    enum torc_status status = entry_find(spool, name, &entry);
    if (status != TORC_OK)
        return status;
    bool good = (entry.size <= spool->size || admin_fail_false(NOT_KEPT, spool->dir, changed)) &&
                file_read(spool, spool->pages, entry.offset,
                          base_builder_resize(page, (size_t)entry.size), (size_t)entry.size) &&
                (base_hash(base_builder_bytes(page)) == entry.hash ||
                 admin_fail_false(NOT_KEPT, spool->dir, changed));
    return good ? TORC_OK : TORC_IO;
}

void admin_spool_clear(struct admin_spool *spool)
{
    if (spool->pages != NULL)
        fclose(spool->pages);
    if (spool->index != NULL)
        fclose(spool->index);
    *spool = (struct admin_spool){.dir = spool->dir};
}
