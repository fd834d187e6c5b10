#include "admin/install/init/saved.h"

#include <errno.h>
#include <string.h>

#include "admin/cli/report.h"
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

bool admin_saved_write(const char *profile, const Torc__Wire__Init *init, char *ret_reason,
                       size_t reason_size)
{
    size_t size = torc__wire__init__get_packed_size(init);
    uint8_t *packed = base_alloc(base_allocator_system(), size);
    torc__wire__init__pack(init, packed);
    bool is_written = store_note_write(profile, &note, base_bytes_of(packed, size));
    if (!is_written)
        admin_store(ret_reason, reason_size,
                    "%s/" ADMIN_SAVED_FILE
                    " cannot be written: %s. No node has changed; the profile "
                    "must be a directory that `init` can write to",
                    profile, strerror(errno));
    base_free(base_allocator_system(), packed, size);
    return is_written;
}

/* False: the message is no first map that `init` makes. */
static bool describe(const Torc__Wire__Map *message, struct admin_map_spec *spec)
{
    struct cluster_map *map = admin_map_read(message);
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
    struct base_bytes contents;
    ret_saved->init = NULL;
    enum torc_status status = store_note_read(profile, &note, &contents);
    if (status == TORC_NOT_FOUND)
        return 0;
    if (status == TORC_OK) {
        ret_saved->init = torc__wire__init__unpack(NULL, contents.size, contents.data);
        store_note_free(contents);
    }
    if (ret_saved->init != NULL && describe(ret_saved->init->map, &ret_saved->spec) &&
        memcmp(&ret_saved->spec.cluster, cluster, sizeof(*cluster)) == 0)
        return 0;
    admin_saved_free(ret_saved);
    return admin_refuse("%s/" ADMIN_SAVED_FILE " cannot be read, is damaged, or is of another "
                        "cluster. If `torc-admin status` finds the cluster, `init` is not needed; "
                        "otherwise put the file back from a copy of the profile",
                        profile);
}

int admin_saved_remove(const char *profile)
{
    if (store_note_remove(profile, ADMIN_SAVED_FILE))
        return 0;
    return admin_fail("%s/" ADMIN_SAVED_FILE " cannot be deleted: %s", profile, strerror(errno));
}

void admin_saved_free(struct admin_saved *saved)
{
    torc__wire__init__free_unpacked(saved->init, NULL);
    saved->init = NULL;
}

struct admin_text admin_saved_compare(const struct admin_saved *saved,
                                      const struct admin_map_spec *spec)
{
    struct cluster_map *given, *first = admin_map_read(saved->init->map);
    const char *flaw = admin_map_make(spec, &given);
    TORC_ASSERT(flaw == NULL);
    const struct admin_text differences = admin_map_compare(first, given);
    admin_map_free(first);
    admin_map_free(given);
    return differences;
}
