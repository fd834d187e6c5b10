#include "admin/install/setup/size.h"

#include <inttypes.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "admin/cli/directory.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/install/cluster/hosts.h"
#include "admin/install/setup/data.h"
#include "admin/install/setup/planner.h"
#include "lib/base/cgroup.h"
#include "lib/base/cpus.h"

static_assert((int)ADMIN_SETUP_NODES_MAX <= (int)ADMIN_TEXTS_MAX, "each node can have a --data");

/* A run writes `invite-made` before the settings, and `options` after them. So settings with only the first note are
 * from a run that was cut off, and settings without a note are the operator's. */
static bool is_first_setup(const struct admin_setup_machine *machine)
{
    bool has_settings = admin_has_file(machine->etc, "node-1.yaml") ||
                        admin_has_file(machine->etc, "router-1.yaml");
    return !admin_has_file(machine->notes, "options") &&
           (!has_settings || admin_has_file(machine->notes, "invite-made"));
}

/* ---- Words ---- */

static struct admin_text counts_text(struct admin_setup_counts counts)
{
    return admin_text("%s and %s", admin_counted(counts.nodes, "node").text,
                      admin_counted(counts.routers, "router").text);
}

static struct admin_text ports_text(uint64_t first, uint64_t count)
{
    struct admin_text text = admin_text("port%s %" PRIu64, count == 1 ? "" : "s", first);
    if (count > 1)
        admin_text_add(&text, "-%" PRIu64, first + count - 1);
    return text;
}

static void print_kind(const struct admin_setup_wishes *wishes, enum admin_setup_kind kind,
                       FILE *out)
{
    bool is_node = kind == ADMIN_SETUP_NODE;
    uint64_t count = is_node ? wishes->nodes : wishes->routers;
    uint64_t first = is_node ? wishes->port : wishes->resp_port;
    if (count == 0)
        return;
    fprintf(out, "  %s: %s of memory each; open %s to %s", is_node ? "nodes" : "routers",
            admin_bytes(admin_setup_memory(wishes, kind)).text,
            ports_text(first, is_node ? count : 1).text,
            is_node ? "the cluster's machines and torc-admin" : "clients");
    if (!is_node && wishes->cluster_port != ADMIN_SETUP_UNSET)
        fprintf(out, ", and %s to cluster clients", ports_text(wishes->cluster_port, count).text);
    fprintf(out, "; /metrics on %s\n", ports_text(first + ADMIN_HOST_HTTP_OFFSET, count).text);
}

void admin_setup_size_print(const struct admin_setup_wishes *wishes, FILE *out)
{
    const struct admin_setup_counts counts = {.nodes = wishes->nodes, .routers = wishes->routers};
    fprintf(out, "plan: %s\n", counts_text(counts).text);
    print_kind(wishes, ADMIN_SETUP_NODE, out);
    print_kind(wishes, ADMIN_SETUP_ROUTER, out);
}

/* ---- Nodes that share disks ---- */

/* The nodes take the disks in turn. Later runs recognise this layout by the names. `index` counts from 0. */
static struct admin_text shared_dir(const struct admin_texts *disks, size_t index)
{
    return admin_text("%s/torc-node-%zu", disks->items[index % disks->count], index + 1);
}

static struct admin_texts shared_dirs(const struct admin_texts *disks, uint64_t nodes)
{
    static struct admin_text paths[ADMIN_SETUP_NODES_MAX];
    struct admin_texts dirs = {.count = nodes};
    for (size_t i = 0; i < nodes; i++) {
        paths[i] = shared_dir(disks, i);
        dirs.items[i] = paths[i].text;
    }
    return dirs;
}

static bool is_layout_of(const struct admin_texts *disks, const struct admin_texts *dirs)
{
    for (size_t i = 0; i < dirs->count; i++) {
        if (strcmp(shared_dir(disks, i).text, dirs->items[i]) != 0)
            return false;
    }
    return disks->count < dirs->count;
}

/* Returns the disks from which shared_dirs has made the directories, or none. */
static struct admin_texts disks_of(const struct admin_texts *dirs)
{
    static char paths[ADMIN_TEXTS_MAX][PATH_MAX];
    struct admin_texts disks = {0};
    for (size_t i = 0; i < dirs->count; i++) {
        const char *dir = dirs->items[i], *slash = strrchr(dir, '/');
        ADMIN_STORE(paths[i], "%.*s", slash != NULL ? (int)(slash - dir) : 0, dir);
        disks.items[disks.count++] = paths[i];
        if (is_layout_of(&disks, dirs))
            return disks;
    }
    return (struct admin_texts){0};
}

/* A repeated command names the disks again, and an added node belongs on one of them. */
static void keep_layout(const struct admin_setup_wishes *earlier, struct admin_setup_wishes *wishes)
{
    const struct admin_texts disks =
        wishes->data.count > 0 ? wishes->data : disks_of(&earlier->data);
    if (disks.count > 0 && earlier->data.count == earlier->nodes &&
        is_layout_of(&disks, &earlier->data))
        wishes->data = shared_dirs(&disks, wishes->nodes != ADMIN_SETUP_UNSET ? wishes->nodes
                                                                              : earlier->nodes);
}

/* ---- Measuring ---- */

/* A directory that is still missing will be on the disk of its nearest parent. */
static struct admin_setup_disk measure_disk(const char *dir)
{
    char path[PATH_MAX];
    struct stat file;
    struct statvfs disk;
    ADMIN_STORE(path, "/.%s", dir);
    for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0') {
        if (stat(path, &file) == 0 && statvfs(path, &disk) == 0)
            return (struct admin_setup_disk){.device = file.st_dev,
                                             .size = (uint64_t)disk.f_blocks * disk.f_frsize,
                                             .free_size = (uint64_t)disk.f_bavail * disk.f_frsize};
    }
    return (struct admin_setup_disk){0};
}

static bool has_node(const char *dir)
{
    struct wire_id storage;
    return admin_setup_data_storage(dir, storage.bytes);
}

static bool any_has_node(const struct admin_texts *dirs)
{
    for (size_t i = 0; i < dirs->count; i++) {
        if (has_node(dirs->items[i]))
            return true;
    }
    return false;
}

/* A reinstalled system may have kept its data disks. The cluster then waits for exactly those nodes. */
static uint64_t surviving_nodes(const struct admin_setup_machine *machine,
                                const struct admin_setup_wishes *wishes)
{
    struct admin_setup_process node;
    if (any_has_node(&wishes->data))
        return wishes->data.count;
    for (unsigned number = ADMIN_SETUP_NODES_MAX; number > wishes->data.count; number--) {
        admin_setup_process_of(machine, wishes, ADMIN_SETUP_NODE, number, &node);
        if (wishes->data.count > 0)
            ADMIN_STORE(node.dir, "%s", shared_dir(&wishes->data, number - 1).text);
        if (has_node(node.dir))
            return number;
    }
    return ADMIN_SETUP_UNSET;
}

static struct admin_setup_resources measure(const struct admin_setup_machine *machine,
                                            const struct admin_invite *invite,
                                            const struct admin_setup_wishes *wishes)
{
    struct admin_setup_resources resources = {
        .cpus = wishes->cpus != 0 ? wishes->cpus : base_cpus_usable(),
        .memory = wishes->memory != ADMIN_SETUP_UNSET ? wishes->memory : base_cgroup_budget("", 1),
        .hosts = invite->auto_hosts != 0 ? invite->auto_hosts : admin_host_count(&invite->cluster),
        .nodes = wishes->nodes,
        .routers = wishes->routers,
        .disk_count = wishes->data.count > 0 ? wishes->data.count : 1};
    if (resources.nodes == ADMIN_SETUP_UNSET)
        resources.nodes =
            invite->files[ADMIN_INVITE_CLUSTER_KEY].size > 0 ? surviving_nodes(machine, wishes) : 0;
    for (size_t i = 0; i < resources.disk_count; i++)
        resources.disks[i] =
            measure_disk(wishes->data.count > 0 ? wishes->data.items[i] : machine->data);
    return resources;
}

/* ---- The choice ---- */

/* For an operator who has not chosen. Scripts give --yes or have no terminal, and get what they always got. */
static bool offer(const struct admin_setup_writer *writer, const struct admin_invite *invite,
                  const struct admin_setup_wishes *wishes, struct admin_setup_counts counts)
{
    if (wishes->nodes != ADMIN_SETUP_UNSET || wishes->routers != ADMIN_SETUP_UNSET ||
        (counts.nodes <= 1 && counts.routers <= 1))
        return false;
    if (writer->dry_run || !admin_can_ask()) {
        printf("note: this machine has room for %s; to run them, give --nodes %" PRIu64
               " --routers %" PRIu64 "\n",
               counts_text(counts).text, counts.nodes, counts.routers);
        return false;
    }
    uint64_t port = wishes->port != ADMIN_SETUP_UNSET ? wishes->port
                                                      : net_address_port(invite->cluster.seeds[0]);
    fprintf(stderr, "This machine has room for %s.\n", counts_text(counts).text);
    if (counts.nodes > 1)
        fprintf(stderr, "Its firewall must then admit the cluster's machines to the %s.\n",
                ports_text(port, counts.nodes).text);
    return admin_ask(counts.nodes > 0 ? "Run that many, instead of one of each?"
                                      : "Run that many, instead of one router?");
}

static void adopt(const struct admin_setup_resources *resources, struct admin_setup_counts counts,
                  struct admin_setup_wishes *wishes)
{
    printf("sizing for %s, %s of memory for torc, and %s\n",
           admin_counted(resources->cpus, "CPU").text, admin_bytes(resources->memory).text,
           admin_counted(resources->disk_count, "disk").text);
    if (counts.reason != NULL)
        printf("note: the plan has no more processes, because %s; --nodes and --routers set other "
               "numbers\n",
               counts.reason);
    wishes->nodes = counts.nodes;
    wishes->routers = counts.routers;
    if (wishes->data.count > 0 && wishes->data.count < counts.nodes && !any_has_node(&wishes->data))
        wishes->data = shared_dirs(&wishes->data, counts.nodes);
}

int admin_setup_size(const struct admin_setup_machine *machine,
                     const struct admin_setup_writer *writer, const struct admin_invite *invite,
                     const struct admin_setup_wishes *earlier, struct admin_setup_wishes *wishes)
{
    bool is_auto = wishes->cpus != 0 || invite->auto_hosts != 0;
    if (wishes->size != NULL && !admin_invite_size_read(wishes->size, &is_auto))
        return admin_refuse("--size is '%s'; it must be auto or one", wishes->size);
    if (wishes->cpus != 0 && !is_auto)
        return admin_refuse("--cpus sizes the machine, and --size one does not; give only one");
    for (size_t i = 0; i < wishes->data.count; i++) {
        if (admin_setup_absolute("--data", &wishes->data.items[i]) != 0)
            return 2;
    }
    if (!is_first_setup(machine)) {
        if (is_auto && (wishes->size != NULL || wishes->cpus != 0))
            printf("note: only a first setup sizes a machine; --nodes and --routers add "
                   "processes\n");
        keep_layout(earlier, wishes);
        return 0;
    }
    const struct admin_setup_resources resources = measure(machine, invite, wishes);
    const struct admin_setup_counts counts = admin_setup_planner_count(&resources);
    if (is_auto || (wishes->size == NULL && offer(writer, invite, wishes, counts)))
        adopt(&resources, counts, wishes);
    return 0;
}
