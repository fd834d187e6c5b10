#include "admin/install/setup/files.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/install/cluster/files.h"
#include "lib/base/hash.h"

int admin_setup_note(const struct admin_setup_writer *writer, const char *name,
                     struct base_bytes content, struct admin_batch *batch)
{
    const struct admin_text path = admin_path(writer->notes, name);
    const struct admin_batch_file file = {
        .path = path.text, .content = content, .mode = ADMIN_BATCH_SECRET};
    return admin_batch_add(batch, &file);
}

/* Returns the path of the note that says that torc-setup has written this content into the file. */
static struct admin_text note_of(const struct admin_setup_writer *writer,
                                 const struct admin_setup_file *file, struct base_bytes content)
{
    return admin_text("%s/wrote-%s-%016" PRIx64, writer->notes, strrchr(file->path, '/') + 1,
                      base_hash(content));
}

static int look(const struct admin_setup_writer *writer, struct admin_setup_file *file)
{
    static struct net_small_file found;
    found.size = 0;
    enum torc_status status = net_small_file_read(file->path, admin_why, &found);
    struct base_bytes content = admin_file_bytes(&found);
    bool is_same = status == TORC_OK && base_bytes_equal(content, file->content);
    file->outcome = is_same ? ADMIN_SETUP_SAME : ADMIN_SETUP_WRITTEN;
    file->exists = status != TORC_NOT_FOUND;
    file->is_edited = file->keeps_old =
        file->exists && !is_same &&
        (status != TORC_OK || access(note_of(writer, file, content).text, F_OK) != 0);
    return status == TORC_IO ? admin_fail("%s", admin_why) : 0;
}

int admin_setup_files_plan(const struct admin_setup_writer *writer, struct admin_setup_file *files,
                           size_t count)
{
    bool has_edited = false;
    for (size_t i = 0; i < count; i++) {
        if (look(writer, &files[i]) != 0)
            return 1;
        has_edited = has_edited || files[i].is_edited;
    }
    for (size_t i = 0; has_edited && i < count; i++) {
        /* The operator's certificate is of no use without its key, whoever has written that. */
        files[i].keeps_old = true;
        if (!writer->force && files[i].exists && files[i].outcome == ADMIN_SETUP_WRITTEN)
            files[i].outcome = ADMIN_SETUP_KEPT;
    }
    return 0;
}

/* A process refuses a secret that it cannot read, or that others can. */
static int repair_secret(const struct admin_setup_file *file)
{
    struct stat facts;
    if (stat(file->path, &facts) == 0 &&
        (facts.st_uid == file->owner->user ||
         chown(file->path, file->owner->user, file->owner->group) == 0) &&
        ((facts.st_mode & (S_IRWXG | S_IRWXO)) == 0 || chmod(file->path, ADMIN_BATCH_SECRET) == 0))
        return 0;
    return admin_fail("cannot set the owner and mode of %s: %s", file->path, strerror(errno));
}

/* The file gets no note, or the next run would take it for its own, and drop the edits. */
static int stage_amended(const struct admin_setup_file *file, struct admin_batch *batch)
{
    struct stat facts;
    if (stat(file->path, &facts) != 0)
        return admin_fail("cannot read %s: %s", file->path, strerror(errno));
    const struct net_file_owner owner = {facts.st_uid, facts.st_gid};
    return admin_batch_add(batch,
                           &(struct admin_batch_file){.path = file->path,
                                                      .content = file->content,
                                                      .mode = facts.st_mode & ACCESSPERMS,
                                                      .owner = geteuid() == 0 ? &owner : NULL});
}

int admin_setup_file_stage(const struct admin_setup_writer *writer,
                           const struct admin_setup_file *file, struct admin_batch *batch)
{
    if (file->outcome == ADMIN_SETUP_KEPT)
        return 0;
    if (file->outcome == ADMIN_SETUP_AMENDED)
        return stage_amended(file, batch);
    const struct admin_text note = note_of(writer, file, file->content);
    if (access(note.text, F_OK) != 0 &&
        net_small_file_replace(note.text, base_bytes_text(""), ADMIN_BATCH_SECRET, NULL,
                               admin_why) != TORC_OK)
        return admin_fail("%s; no file was replaced", admin_why);
    if (file->outcome == ADMIN_SETUP_SAME)
        return file->owner != NULL ? repair_secret(file) : 0;
    const struct admin_batch_file fresh = {.path = file->path,
                                           .content = file->content,
                                           .mode = file->owner != NULL ? ADMIN_BATCH_SECRET
                                                                       : ADMIN_BATCH_PUBLIC,
                                           .owner = file->owner,
                                           .keeps_old = file->keeps_old};
    return admin_batch_add(batch, &fresh);
}

static void print_lacking(const struct admin_setup_file *file)
{
    static struct net_small_file found;
    if (!admin_file_try(file->path, &found))
        return;
    const char *line = (const char *)file->content.data, *end = line + file->content.size;
    while (line < end) {
        size_t size = (size_t)((const char *)memchr(line, '\n', (size_t)(end - line)) - line);
        if (*line != '#' && memmem(found.bytes, found.size, line, size) == NULL)
            printf("  it lacks %.*s\n", (int)size, line);
        line += size + 1;
    }
}

void admin_setup_file_print(const struct admin_setup_writer *writer,
                            const struct admin_setup_file *file)
{
    bool is_dry = writer->dry_run;
    if (file->outcome == ADMIN_SETUP_WRITTEN)
        printf("%s %s%s\n", is_dry ? "would write" : "wrote", file->path,
               is_dry && file->keeps_old && file->exists ? ", and keep the former file" : "");
    if (file->outcome == ADMIN_SETUP_AMENDED)
        printf("%s %s with your edits, and %s:\n", is_dry ? "would keep" : "kept", file->path,
               is_dry ? "change" : "changed");
    if (file->outcome != ADMIN_SETUP_KEPT)
        return;
    printf("kept %s, since %s; --force replaces it\n", file->path,
           file->is_edited ? "torc-setup did not write it as it is"
                           : "it belongs to another file that is kept");
    if (file->is_settings)
        print_lacking(file);
}
