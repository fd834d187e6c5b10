#include "admin/install/cluster/batch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/whole_file.h"

enum { OLD_FILES_MAX = 1000 };

void admin_interrupts_hold(sigset_t *ret_before)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE};
    sigset_t held;
    sigemptyset(&held);
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        sigaddset(&held, numbers[i]);
    pthread_sigmask(SIG_BLOCK, &held, ret_before);
}

void admin_interrupts_restore(const sigset_t *before)
{
    pthread_sigmask(SIG_SETMASK, before, NULL);
}

struct admin_text admin_batch_draft(const char *path)
{
    TORC_ASSERT(strlen(path) + strlen(".draft") < PATH_MAX);
    return admin_text("%s.draft", path);
}

void admin_batch_begin(struct admin_batch *batch)
{
    batch->count = 0;
    admin_interrupts_hold(&batch->signals);
}

int admin_batch_add(struct admin_batch *batch, const struct admin_batch_file *file)
{
    const struct admin_text draft = admin_batch_draft(file->path);
    char *path = strdup(file->path);
    TORC_ASSERT(path != NULL && batch->count < ADMIN_BATCH_FILES_MAX);
    batch->entries[batch->count++] = (struct admin_batch_entry){path, file->keeps_old};
    struct base_whole_file whole = {
        .path = draft.text, .mode = file->mode, .ignores_umask = true, .draft_ending = "-part"};
    if (file->owner != NULL) {
        whole.has_owner = true;
        whole.user = file->owner->user;
        whole.group = file->owner->group;
    }
    if (base_whole_file_write(&whole, &file->content, 1) != BASE_WHOLE_FILE_WRITTEN)
        return admin_fail("cannot write %s: %s; no file was replaced", path, strerror(errno));
    return 0;
}

/* A second name needs no room for the content, and the file is never missing. */
static int old_keep(const char *path)
{
    struct admin_text old;
    for (unsigned number = 1; number <= OLD_FILES_MAX; number++) {
        old = admin_text(number == 1 ? "%s.old" : "%s.old.%u", path, number);
        if (link(path, old.text) == 0) {
            printf("kept the former %s as %s\n", path, old.text);
            return 0;
        }
        if (errno != EEXIST)
            break;
    }
    if (errno == ENOENT)
        return 0;
    return admin_fail("cannot keep %s as %s: %s; no file was replaced", path, old.text,
                      strerror(errno));
}

static int publish(const char *path)
{
    const struct base_whole_file whole = {.path = path};
    if (base_whole_file_publish(&whole, admin_batch_draft(path).text) != BASE_WHOLE_FILE_WRITTEN)
        return admin_fail("cannot replace %s: %s; fix that, and run this command again", path,
                          strerror(errno));
    return 0;
}

int admin_batch_end(struct admin_batch *batch, int code)
{
    for (size_t i = 0; code == 0 && i < batch->count; i++)
        code = batch->entries[i].keeps_old ? old_keep(batch->entries[i].path) : 0;
    for (size_t i = 0; i < batch->count; i++) {
        if (code == 0)
            code = publish(batch->entries[i].path);
        if (code != 0)
            (void)unlink(admin_batch_draft(batch->entries[i].path).text);
        free(batch->entries[i].path);
    }
    batch->count = 0;
    admin_interrupts_restore(&batch->signals);
    return code;
}
