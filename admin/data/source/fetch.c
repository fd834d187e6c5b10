#include "admin/data/source/fetch.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "admin/data/backup/spool.h"
#include "admin/cli/progress.h"
#include "admin/cli/report.h"
#include "admin/data/source/disk.h"
#include "admin/data/source/psync.h"
#include "admin/data/source/watcher.h"

enum { MIB = 1 << 20 };

static int link_fail(const struct admin_source_link *link)
{
    return admin_fail("%s", admin_source_link_error(link).text);
}

/* ---- The layout ---- */

static int layout_get(const struct admin_source *source, struct admin_source_layout *layout)
{
    struct admin_error error = {0};
    const struct admin_source_peer given = admin_source_peer_of(source);
    if (admin_source_layout_get(source, &given, &error, layout) != TORC_OK)
        return admin_fail("%s", error.text);
    if (layout->is_sentinel)
        return admin_refuse("%s is a Sentinel, which has no data. Give the address of the primary; "
                            "SENTINEL MASTERS lists it",
                            source->name);
    return 0;
}

/* Connects to one server of the layout. Returns NULL after it has printed what is wrong. */
static struct admin_source_link *primary_connect(const struct admin_source *source,
                                                 const struct admin_source_peer *peer,
                                                 int cancel_fd,
                                                 char ret_name[ADMIN_SOURCE_NAME_SIZE])
{
    struct admin_error error = {0};
    struct admin_source server = *source;
    struct admin_source_link *link = NULL;
    if (!admin_source_move(&server, peer->host, peer->port))
        admin_fail("%s names a primary '%s', which is no host", source->name,
                   admin_source_show(base_bytes_text(peer->host)).text);
    else if (admin_source_link_open(&server, cancel_fd, &error, &link) != TORC_OK)
        admin_fail("%s", error.text);
    memcpy(ret_name, server.name, sizeof(server.name));
    explicit_bzero(&server, sizeof(server));
    return link;
}

/* The snapshots are of different instants, so a key that migrates could be in none of them. Only the two
 * nodes of a migration show it. */
static int migrations_exclude(const struct admin_source *source,
                              const struct admin_source_layout *layout)
{
    int code = 0;
    for (size_t i = 0; layout->is_cluster && i < layout->count && code == 0; i++) {
        char name[ADMIN_SOURCE_NAME_SIZE];
        struct admin_source_reply nodes;
        struct admin_source_link *link =
            primary_connect(source, &layout->primaries[i], -1 /* cancel_fd */, name);
        if (link == NULL)
            return 1;
        if (admin_source_ask(link, &nodes, "CLUSTER NODES") != TORC_OK)
            code = link_fail(link);
        else if (admin_source_shows_migration(nodes.text))
            code = admin_fail("%s is migrating a slot, so the snapshots could miss keys. Let the "
                              "migration finish, and run the command again",
                              name);
        admin_source_link_close(link);
    }
    return code;
}

/* ---- One snapshot ---- */

struct download {
    struct admin_source_snapshot *snapshot;
    struct admin_progress progress;
    uint64_t estimate; /* Stands in for the size while that is unknown. */
    int error_number;
};

static bool piece_write(void *context, struct base_bytes piece, uint64_t size)
{
    struct download *download = context;
    struct admin_source_snapshot *snapshot = download->snapshot;
    if (!admin_source_disk_write(snapshot->fd, piece)) {
        download->error_number = errno;
        return false;
    }
    snapshot->size += piece.size;
    if (size == 0)
        size = download->estimate > snapshot->size ? download->estimate : snapshot->size;
    download->progress.total = size / MIB;
    admin_progress_show(&download->progress, snapshot->size / MIB);
    return true;
}

static int download_run(struct admin_source_link *link, const char *dir,
                        struct admin_source_snapshot *snapshot)
{
    struct download download = {.snapshot = snapshot};
    struct admin_source_reply info;
    struct admin_source_answer answer;
    if (admin_source_ask(link, &info, "INFO") != TORC_OK)
        return link_fail(link);
    download.estimate = admin_source_info_number(info.text, "used_memory_dataset", 0);
    const struct admin_source_request request = {.info = info.text, .wants_no_stream = true};
    fprintf(stderr, "Fetching a snapshot of %s.\n", snapshot->name);
    if (admin_source_psync(link, &request, &answer) != TORC_OK)
        return link_fail(link);
    admin_progress_start(&download.progress, stderr, "fetching", "MiB", 0);
    enum torc_status status = admin_source_psync_snapshot(link, piece_write, &download);
    if (status == TORC_OK) {
        download.progress.total = snapshot->size / MIB;
        admin_progress_end(&download.progress, download.progress.total);
        return 0;
    }
    admin_progress_break(&download.progress);
    if (status != TORC_FULL)
        return link_fail(link);
    return admin_fail("cannot write more than %s of the snapshot into %s: %s. Choose a directory "
                      "with more room by --temp-dir",
                      admin_bytes(snapshot->size).text, dir, strerror(download.error_number));
}

static int download_watch(const struct admin_source *source, const struct admin_source_peer *peer,
                          const char *dir, struct admin_source_snapshot *snapshot)
{
    struct admin_source_watcher *watcher = admin_source_watcher_start(source, NULL, NULL);
    if (watcher == NULL)
        return admin_fail("cannot start a thread: %s", strerror(errno));
    admin_source_watcher_attach(watcher, peer);
    struct admin_source_link *link =
        primary_connect(source, peer, admin_source_watcher_detach_fd(watcher), snapshot->name);
    int code = link == NULL ? 1 : download_run(link, dir, snapshot);
    admin_source_link_close(link);
    admin_source_watcher_stop(watcher);
    return code;
}

static int snapshot_fetch(const struct admin_source *source, const struct admin_source_peer *peer,
                          const char *dir, struct admin_source_snapshot *snapshot)
{
    FILE *file = admin_spool_file_make(dir);
    snapshot->fd = file == NULL ? -1 : fcntl(fileno(file), F_DUPFD_CLOEXEC, 0);
    snapshot->size = 0;
    int code =
        snapshot->fd >= 0 ? 0 : admin_fail("cannot make a file in %s: %s", dir, strerror(errno));
    if (file != NULL)
        fclose(file);
    if (code != 0)
        return code;
    code = download_watch(source, peer, dir, snapshot);
    if (code != 0)
        close(snapshot->fd);
    return code;
}

static int layout_confirm(const struct admin_source *source, struct admin_source_layout *layout)
{
    const struct admin_source_layout before = *layout;
    int code = layout_get(source, layout);
    if (code == 0 && !admin_source_layout_equal(layout, &before))
        return admin_fail("slots of the Redis Cluster have moved while the snapshots were fetched, "
                          "so these could miss keys. Run the command again");
    return code == 0 ? migrations_exclude(source, layout) : code;
}

int admin_source_fetch(const struct admin_source *source, const char *dir,
                       struct admin_source_snapshot ret_snapshots[ADMIN_SOURCE_PRIMARIES_MAX],
                       size_t *ret_count)
{
    struct admin_source_layout *layout = base_alloc_zero(base_allocator_system(), sizeof(*layout));
    size_t count = 0;
    int code = layout_get(source, layout);
    if (code == 0)
        code = migrations_exclude(source, layout);
    while (code == 0 && count < layout->count) {
        code = snapshot_fetch(source, &layout->primaries[count], dir, &ret_snapshots[count]);
        count += code == 0;
    }
    if (code == 0 && layout->is_cluster)
        code = layout_confirm(source, layout);
    while (code != 0 && count > 0)
        close(ret_snapshots[--count].fd);
    base_free(base_allocator_system(), layout, sizeof(*layout));
    *ret_count = count;
    return code;
}
