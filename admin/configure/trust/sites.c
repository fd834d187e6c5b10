#include "admin/configure/trust/sites.h"

#include <dirent.h>
#include <string.h>
#include <sys/stat.h>

#include "admin/cli/text.h"
#include "admin/client/target.h"
#include "lib/base/slice.h"

/* A profile may lie in a huge directory, and `status` must stay quick. */
enum { ENTRIES_MAX = 2000 };

uint64_t admin_sites_own(const char *profile)
{
    static struct net_cluster_file file;
    return net_cluster_file_read(admin_path(profile, "cluster.yaml").text, admin_why, &file) ==
                   TORC_OK
               ? admin_sites_tag(file.cluster)
               : 0;
}

/* admin_why is empty, unless the file exists and cannot be read. */
static size_t ids_read(const char *profile, struct wire_id ret_ids[ADMIN_SITES_MAX])
{
    static struct net_small_file file;
    size_t count = 0;
    enum torc_status status =
        net_small_file_read_text(admin_path(profile, "sites").text, admin_why, &file);
    if (status == TORC_OK || status == TORC_NOT_FOUND)
        admin_why[0] = '\0';
    if (status != TORC_OK)
        return 0;
    for (struct base_bytes rest = base_bytes_of(file.bytes, file.size);
         rest.size > 0 && count < ADMIN_SITES_MAX;) {
        struct base_bytes line = base_slice_split(&rest, '\n');
        count += admin_id_read((const char *)line.data, line.size, &ret_ids[count]);
    }
    return count;
}

size_t admin_sites_read(const char *profile, uint64_t ret_tags[ADMIN_SITES_MAX])
{
    struct wire_id ids[ADMIN_SITES_MAX];
    size_t count = ids_read(profile, ids);
    if (admin_why[0] != '\0')
        fprintf(stderr, "warning: the other sites are unknown: %s\n", admin_why);
    for (size_t i = 0; i < count; i++)
        ret_tags[i] = admin_sites_tag(ids[i].bytes);
    return count;
}

bool admin_sites_has(const char *profile, uint64_t tag)
{
    uint64_t tags[ADMIN_SITES_MAX];
    for (size_t i = admin_sites_read(profile, tags); i-- > 0;) {
        if (tags[i] == tag)
            return true;
    }
    return false;
}

bool admin_sites_add(const char *profile, const uint8_t id[NET_CLUSTER_ID_SIZE],
                     const struct net_file_owner *owner)
{
    struct wire_id ids[ADMIN_SITES_MAX + 1];
    size_t count = ids_read(profile, ids);
    if (admin_why[0] != '\0') /* A new file would lose its sites. */
        return false;
    if (admin_sites_has(profile, admin_sites_tag(id)))
        return true;
    memcpy(ids[count++].bytes, id, NET_CLUSTER_ID_SIZE);
    struct base_builder text = base_builder_empty(base_allocator_system());
    /* Each rehearsal with a new standby adds a line, so a full file drops its oldest. */
    for (size_t i = count > ADMIN_SITES_MAX; i < count; i++)
        base_builder_format(&text, "%s\n", admin_id_text(ids[i].bytes, NET_CLUSTER_ID_SIZE).text);
    enum torc_status status =
        net_small_file_replace(admin_path(profile, "sites").text, base_builder_bytes(&text),
                               S_IRUSR | S_IWUSR, owner, admin_why);
    base_builder_fini(&text);
    return status == TORC_OK;
}

/* Returns "/etc/sites/" for "/etc/sites/dr", and "" for "dr". So a neighbour's path looks as the operator types it. */
static struct admin_text parent_of(const char *profile)
{
    size_t end = strlen(profile);
    while (end > 1 && profile[end - 1] == '/')
        end--;
    size_t begin = end;
    while (begin > 0 && profile[begin - 1] != '/')
        begin--;
    if (strspn(profile + begin, ".") == end - begin)
        return admin_text("%.*s/../", (int)end, profile);
    return admin_text("%.*s", (int)begin, profile);
}

bool admin_sites_find(const char *profile, uint64_t tag, char ret_dir[PATH_MAX])
{
    char dir[PATH_MAX];
    struct stat own, other, ca;
    time_t newest = 0;
    bool is_found = false;
    const struct admin_text parent = parent_of(profile);
    DIR *entries = tag != 0 && stat(profile, &own) == 0
                       ? opendir(parent.text[0] != '\0' ? parent.text : ".")
                       : NULL;
    if (entries == NULL)
        return false;
    const struct dirent *entry;
    for (size_t seen = 0; seen < ENTRIES_MAX && (entry = readdir(entries)) != NULL; seen++) {
        /* The advice is to copy that profile's CA, so no other user may be able to plant one. */
        if (entry->d_name[0] == '.' ||
            snprintf(dir, sizeof(dir), "%s%s", parent.text, entry->d_name) >= PATH_MAX ||
            lstat(dir, &other) != 0 || other.st_uid != own.st_uid ||
            stat(admin_path(dir, "ca.crt").text, &ca) != 0 || admin_sites_own(dir) != tag)
            continue;
        /* A copy such as prod.saved has the longer name. */
        if (!is_found || ca.st_mtime > newest ||
            (ca.st_mtime == newest && strlen(dir) < strlen(ret_dir))) {
            memcpy(ret_dir, dir, strlen(dir) + 1);
            newest = ca.st_mtime;
            is_found = true;
        }
    }
    closedir(entries);
    return is_found;
}
