#include "admin/install/init/saved.h"

#include <errno.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/first_map.h"
#include "admin/client/map.h"
#include "admin/install/init/compare.h"
#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "shard/store/driver/note.h"

/* The contents are the body of the message INIT. */
static const struct store_note note = {ADMIN_SAVED_FILE, UINT64_C(0x315453524946) /* "FIRST1" */};

bool admin_saved_exists(const char *profile)
{
    struct base_bytes contents;
    enum torc_status status = store_note_read(profile, &note, &contents);
    if (status == TORC_OK)
        store_note_free(contents);
    return status != TORC_NOT_FOUND;
}

bool admin_saved_write(const char *profile, struct base_bytes first, struct admin_error *error)
{
    return store_note_write(profile, &note, first) ||
           ADMIN_FAIL_INTO(error,
                           "%s/" ADMIN_SAVED_FILE
                           " cannot be written: %s. No node has changed; the profile "
                           "must be a directory that `init` can write to",
                           profile, strerror(errno));
}

/* False: the bytes are no first map that `init` makes. */
static bool describe(struct base_bytes first, struct admin_map_spec *spec)
{
    struct cluster_map *map = admin_first_map_decode(first);
    bool is_valid = map != NULL && admin_map_is_whole(map) &&
                    map->feature_level <= TORC_LEVEL_MAX && map->version == 1;
    if (is_valid) {
        memset(spec, 0, sizeof(*spec));
        memcpy(spec->nodes, map->nodes, map->node_count * sizeof(*map->nodes));
        spec->cluster = map->cluster;
        spec->node_count = map->node_count;
        spec->shard_count = map->group_count - 1;
        spec->replica_count = map->groups[0].replica_count;
        spec->vnode_count = admin_map_vnode_count(map);
        spec->protocols = (struct admin_protocols){map->groups[0].consensus, map->commit};
        spec->chooses_numbers = true;
    }
    admin_map_free(map);
    return is_valid;
}

int admin_saved_read(const char *profile, const struct wire_id *cluster,
                     struct admin_saved *ret_saved)
{
    ret_saved->first = base_bytes_of(NULL, 0);
    enum torc_status status = store_note_read(profile, &note, &ret_saved->first);
    if (status == TORC_NOT_FOUND)
        return 0;
    if (status == TORC_OK && describe(ret_saved->first, &ret_saved->spec) &&
        memcmp(&ret_saved->spec.cluster, cluster, sizeof(*cluster)) == 0)
        return 0;
    admin_saved_free(ret_saved);
    return admin_refuse(
        "%s/" ADMIN_SAVED_FILE
        " cannot be read, is damaged, or is of another cluster. If %s finds the cluster, `init` is "
        "not needed; otherwise put the file back from a copy of the profile",
        profile, ADMIN_COMMAND("status"));
}

int admin_saved_remove(const char *profile)
{
    if (store_note_remove(profile, ADMIN_SAVED_FILE))
        return 0;
    return admin_fail("%s/" ADMIN_SAVED_FILE " cannot be deleted: %s", profile, strerror(errno));
}

void admin_saved_free(struct admin_saved *saved)
{
    if (saved->first.data != NULL)
        store_note_free(saved->first);
    saved->first = base_bytes_of(NULL, 0);
}

struct admin_text admin_saved_compare(const struct admin_saved *saved,
                                      const struct admin_map_spec *spec)
{
    struct cluster_map *given, *first = admin_first_map_decode(saved->first);
    const char *flaw = admin_map_make(spec, &given);
    TORC_ASSERT(flaw == NULL);
    const struct admin_text differences = admin_map_compare(first, given);
    admin_map_free(first);
    admin_map_free(given);
    return differences;
}
