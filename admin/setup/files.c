#include "admin/setup/files.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "base/assert.h"
#include "base/hash.h"

enum { TOGETHER_MAX = 2, SECRET = S_IRUSR | S_IWUSR, PUBLIC = SECRET | S_IRGRP | S_IROTH };
enum state { MISSING, SAME, OUTDATED, EDITED };

int admin_setup_note(const struct admin_setup_writer *writer, const char *name,
                     struct base_bytes content)
{
    char path[PATH_MAX], error[NET_KEY_ERROR_SIZE];
    admin_setup_path(path, "%s/%s", writer->notes, name);
    if (!writer->dry_run && net_small_file_replace(path, content, SECRET, NULL, error) != TORC_OK)
        return admin_fail("%s", error);
    return 0;
}

/* Writes the name of the note for this content of the file. Returns whether that note exists. */
static bool is_noted(const struct admin_setup_writer *writer, const struct admin_setup_file *file,
                     struct base_bytes content, char ret_name[PATH_MAX])
{
    char path[PATH_MAX];
    admin_setup_path(ret_name, "wrote-%s-%016" PRIx64, strrchr(file->path, '/') + 1,
                     base_hash(content));
    return access(admin_setup_path(path, "%s/%s", writer->notes, ret_name), F_OK) == 0;
}

static int look(const struct admin_setup_writer *writer, const struct admin_setup_file *file,
                struct net_small_file *found, enum state *ret_state)
{
    char error[NET_KEY_ERROR_SIZE], name[PATH_MAX];
    found->size = 0;
    enum torc_status status = net_small_file_read(file->path, error, found);
    struct base_bytes content = base_bytes_of(found->bytes, found->size);
    if (status == TORC_OK && base_bytes_equal(content, file->content))
        *ret_state = SAME;
    else if (status == TORC_OK && is_noted(writer, file, content, name))
        *ret_state = OUTDATED;
    else
        *ret_state = status == TORC_NOT_FOUND ? MISSING : EDITED;
    return status == TORC_IO ? admin_fail("%s", error) : 0;
}

static void print_kept(const struct admin_setup_file *file, const struct net_small_file *found,
                       enum state state)
{
    printf("kept %s, since %s; --force replaces it\n", file->path,
           state == EDITED ? "torc-setup did not write it as it is"
                           : "it belongs to another file that is kept");
    const char *line = (const char *)file->content.data, *end = line + file->content.size;
    while (file->is_settings && line < end) {
        size_t size = (size_t)((const char *)memchr(line, '\n', (size_t)(end - line)) - line);
        if (*line != '#' && memmem(found->bytes, found->size, line, size) == NULL)
            printf("  it lacks %.*s\n", (int)size, line);
        line += size + 1;
    }
}

/* A process refuses a secret that it cannot read, or that others can. */
static bool mend_secret(const struct admin_setup_file *file)
{
    struct stat facts;
    return stat(file->path, &facts) == 0 &&
           (facts.st_uid == file->owner->user ||
            chown(file->path, file->owner->user, file->owner->group) == 0) &&
           ((facts.st_mode & (S_IRWXG | S_IRWXO)) == 0 || chmod(file->path, SECRET) == 0);
}

static int put(const struct admin_setup_writer *writer, const struct admin_setup_file *file,
               enum state state)
{
    char name[PATH_MAX], old[PATH_MAX], error[NET_KEY_ERROR_SIZE];
    if (!is_noted(writer, file, file->content, name) &&
        admin_setup_note(writer, name, base_bytes_text("")) != 0)
        return 1;
    if (state == SAME)
        return file->owner == NULL || mend_secret(file)
                   ? 0
                   : admin_fail("cannot set the owner and mode of %s: %s", file->path,
                                strerror(errno));
    if (state == EDITED && rename(file->path, admin_setup_path(old, "%s.old", file->path)) != 0)
        return admin_fail("cannot keep %s as %s: %s", file->path, old, strerror(errno));
    if (net_small_file_replace(file->path, file->content, file->owner != NULL ? SECRET : PUBLIC,
                               file->owner, error) != TORC_OK)
        return admin_fail("%s", error);
    return 0;
}

int admin_setup_files_write(const struct admin_setup_writer *writer, struct admin_setup_file *files,
                            size_t count)
{
    static struct net_small_file found[TOGETHER_MAX];
    enum state states[TOGETHER_MAX];
    bool keeps = false;
    TORC_ASSERT(count <= TOGETHER_MAX);
    for (size_t i = 0; i < count; i++) {
        if (look(writer, &files[i], &found[i], &states[i]) != 0)
            return 1;
        keeps = keeps || (states[i] == EDITED && !writer->force);
    }
    for (size_t i = 0; i < count; i++) {
        struct admin_setup_file *file = &files[i];
        if (keeps && (states[i] == OUTDATED || states[i] == EDITED)) {
            file->outcome = ADMIN_SETUP_KEPT;
            print_kept(file, &found[i], states[i]);
            continue;
        }
        if (!writer->dry_run && put(writer, file, states[i]) != 0)
            return 1;
        file->outcome = states[i] == SAME ? ADMIN_SETUP_SAME : ADMIN_SETUP_WRITTEN;
        if (states[i] != SAME)
            printf("%s %s%s\n", writer->dry_run ? "would write" : "wrote", file->path,
                   states[i] == EDITED ? "; the edited file gets the ending .old" : "");
    }
    return 0;
}
