#include "admin/install/setup/machine.h"

#include <errno.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/install/cluster/files.h"
#include "admin/install/cluster/hosts.h"
#include "lib/base/assert.h"
#include "lib/base/cgroup.h"

static const char *const kinds[] = {"node", "router"};

/* A router's limits do not grow with more memory than this (docs/run/sizing.md). */
#define ROUTER_MEMORY_MAX (UINT64_C(3) << 30)

int admin_setup_make_dir(const char *path, const struct net_file_owner *owner)
{
    const mode_t open_mode = S_IRWXU | S_IRGRP | S_IXGRP | S_IROTH | S_IXOTH;
    for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;)
        (void)mkdir(admin_text("%.*s", (int)(slash - path), path).text, open_mode);
    if (mkdir(path, owner != NULL ? S_IRWXU : open_mode) != 0 && errno != EEXIST)
        return admin_fail("cannot make the directory %s: %s", path, strerror(errno));
    /* The group's ownership does not matter in this mode, and a user may be unable to set it. */
    if (owner != NULL &&
        (chown(path, owner->user, geteuid() == 0 ? owner->group : (gid_t)-1) != 0 ||
         chmod(path, S_IRWXU) != 0))
        return admin_fail("cannot set the owner and mode of %s: %s", path, strerror(errno));
    return 0;
}

static int find_user(const char *name, struct admin_setup_user *user)
{
    const struct passwd *found = getpwnam(name);
    if (found == NULL)
        return admin_refuse("there is no user %s; install the package torc-server, or give --dir "
                            "DIR to run torc as yourself",
                            name);
    user->owner = (struct net_file_owner){found->pw_uid, found->pw_gid};
    ADMIN_STORE(user->logs, "/var/log/%s", name);
    return 0;
}

int admin_setup_machine_find(const char *dir, struct admin_setup_machine *ret_machine)
{
    struct admin_setup_machine *machine = ret_machine;
    machine->own_dir = dir != NULL;
    machine->systemd = dir == NULL && access("/run/systemd/system", F_OK) == 0;
    ADMIN_STORE(machine->etc, "%s", dir != NULL ? dir : "/etc/torc");
    ADMIN_STORE(machine->data, "%s", dir != NULL ? dir : "/var/lib/torc");
    ADMIN_STORE(machine->run, "%s", dir != NULL ? dir : "/run/torc");
    ADMIN_STORE(machine->notes, "%s/.setup", machine->etc);
    if (dir != NULL) {
        for (size_t i = 0; i < ADMIN_SETUP_KINDS; i++) {
            machine->users[i].owner = (struct net_file_owner){geteuid(), getegid()};
            ADMIN_STORE(machine->users[i].logs, "%s", dir);
        }
    } else if (geteuid() != 0) {
        return admin_refuse("only root can set up /etc/torc; use sudo, or give --dir DIR to run "
                            "torc as yourself, with all its files in DIR");
    } else if (find_user("torc", &machine->users[ADMIN_SETUP_NODE]) != 0 ||
               find_user("torc-router", &machine->users[ADMIN_SETUP_ROUTER]) != 0) {
        return 2;
    }
    return admin_dev_find_binaries(&machine->binaries);
}

int admin_setup_machine_check_user(const struct admin_setup_machine *machine)
{
    struct stat facts;
    if (!machine->own_dir || stat(machine->notes, &facts) != 0 || facts.st_uid == geteuid())
        return 0;
    const struct passwd *owner = getpwuid(facts.st_uid);
    return admin_refuse("%s was set up by the user %s (uid %u), whose processes could not read the "
                        "files that yours would write; run this command as that user",
                        machine->etc, owner != NULL ? owner->pw_name : "without a name",
                        (unsigned)facts.st_uid);
}

const char *admin_setup_program(const struct admin_setup_machine *machine,
                                const struct admin_setup_process *process)
{
    return process->kind == ADMIN_SETUP_NODE ? machine->binaries.shard : machine->binaries.router;
}

struct admin_text admin_setup_setting(const struct admin_setup_process *process, const char *name)
{
    static struct net_small_file file;
    (void)admin_file_try(process->settings, &file);
    return admin_setup_lines_value(admin_file_bytes(&file), name);
}

void admin_setup_process_of(const struct admin_setup_machine *machine,
                            const struct admin_setup_wishes *wishes, enum admin_setup_kind kind,
                            unsigned number, struct admin_setup_process *ret_process)
{
    struct admin_setup_process *process = ret_process;
    *process = (struct admin_setup_process){.kind = kind, .number = number};
    ADMIN_APPEND(process->name, "%s-%u", kinds[kind], number);
    ADMIN_APPEND(process->unit, "torc-%s@%u", kinds[kind], number);
    ADMIN_STORE(process->settings, "%s/%s.yaml", machine->etc, process->name);
    ADMIN_STORE(process->log, "%s/%s.log", machine->users[kind].logs, process->name);
    ADMIN_STORE(process->pid_file, "%s/%s.pid", machine->run, process->name);
    if (kind == ADMIN_SETUP_NODE && number <= wishes->data.count)
        ADMIN_STORE(process->dir, "%s", wishes->data.items[number - 1]);
    else if (kind == ADMIN_SETUP_NODE)
        ADMIN_STORE(process->dir, "%s/%s", machine->data, process->name);
}

unsigned admin_setup_port(const struct admin_setup_wishes *wishes,
                          const struct admin_setup_process *process)
{
    return process->kind == ADMIN_SETUP_NODE ? (unsigned)wishes->port + process->number - 1
                                             : (unsigned)wishes->resp_port;
}

unsigned admin_setup_cluster_port(const struct admin_setup_wishes *wishes,
                                  const struct admin_setup_process *process)
{
    bool has_port = process->kind == ADMIN_SETUP_ROUTER && wishes->host != NULL &&
                    wishes->cluster_port != ADMIN_SETUP_UNSET;
    return has_port ? (unsigned)wishes->cluster_port + process->number - 1 : 0;
}

uint64_t admin_setup_memory(const struct admin_setup_wishes *wishes, enum admin_setup_kind kind)
{
    uint64_t all = wishes->memory != ADMIN_SETUP_UNSET ? wishes->memory : base_cgroup_budget("", 1);
    uint64_t share = all / (wishes->nodes + wishes->routers);
    share = share < ROUTER_MEMORY_MAX ? share : ROUTER_MEMORY_MAX;
    if (kind == ADMIN_SETUP_NODE)
        share = (all - share * wishes->routers) / wishes->nodes;
    return share > BASE_MEMORY_MIN ? share >> 20 << 20 : BASE_MEMORY_MIN;
}

static void node_settings(const struct admin_setup_machine *machine,
                          const struct admin_setup_wishes *wishes,
                          const struct admin_setup_process *process, struct base_builder *out)
{
    char address[NET_CLUSTER_SEED_SIZE];
    unsigned port = admin_setup_port(wishes, process);
    bool is_host = admin_host_address(wishes->host, port, address);
    TORC_ASSERT(is_host);
    base_builder_format(out, "dir: '%s'\n", process->dir);
    base_builder_format(out, "listen: 'tcp://%s:%u'\nadvertise: '%s'\nhost: '", wishes->listen,
                        port, address);
    for (const char *at = wishes->host; *at != '\0'; at++)
        base_builder_format(out, "%c", *at == ':' ? '_' : *at); /* A label has no colon. */
    base_builder_text(out, "'\n");
    if (wishes->zone != NULL)
        base_builder_format(out, "zone: '%s'\n", wishes->zone);
    for (unsigned i = 0; i < wishes->nodes; i++)
        base_builder_format(out, i == 0 ? "host_ports: [%u" : ", %u", (unsigned)wishes->port + i);
    base_builder_format(out, "]\nkey_file: '%s/cluster.key'\n", machine->etc);
}

/* A machine may go back to 0.23.2 with its files. Without this line, that router would guess which clients get MOVED. */
static void write_moved_for_previous_release(struct base_builder *out)
{
    base_builder_format(out, "resp.moved: always\n");
}

static void router_settings(const struct admin_setup_machine *machine,
                            const struct admin_setup_wishes *wishes,
                            const struct admin_setup_process *process, struct base_builder *out)
{
    base_builder_format(
        out, "id: r%u\nresp.listen: ''\nresp.tls_listen: '%s:%u'\nresp.reuse_port: true\n",
        process->number, wishes->listen, admin_setup_port(wishes, process));
    base_builder_format(out, "tls-cert-file: '%s/tls.crt'\n", machine->etc);
    base_builder_format(out, "tls-key-file: '%s/tls.key'\ntls-auth-clients: no\n", machine->etc);
    base_builder_format(out, "key_file: '%s/router.key'\n", machine->etc);
    char address[NET_CLUSTER_SEED_SIZE];
    if (wishes->host != NULL &&
        admin_host_address(wishes->host, admin_setup_port(wishes, process), address))
        base_builder_format(out, "resp.advertise: '%s'\n", address + strlen("tcp://"));
    unsigned cluster_port = admin_setup_cluster_port(wishes, process);
    if (cluster_port != 0 && admin_host_address(wishes->host, cluster_port, address)) {
        base_builder_format(out, "resp.cluster_listen: '%s:%u'\nresp.cluster_advertise: '%s'\n",
                            wishes->listen, cluster_port, address + strlen("tcp://"));
        write_moved_for_previous_release(out);
    }
    /* Beside a node, a router has that node's zone. */
    if (wishes->zone != NULL && wishes->nodes == 0)
        base_builder_format(out, "zone: '%s'\n", wishes->zone);
}

void admin_setup_settings(const struct admin_setup_machine *machine,
                          const struct admin_setup_wishes *wishes,
                          const struct admin_setup_process *process, struct base_builder *out)
{
    bool is_node = process->kind == ADMIN_SETUP_NODE;
    base_builder_format(out,
                        "# torc-setup wrote this file, and leaves it alone once you have edited "
                        "it.\n# %s(1) lists all settings.\n",
                        is_node ? "torc-shard" : "torc-router");
    (is_node ? node_settings : router_settings)(machine, wishes, process, out);
    unsigned first = (unsigned)(is_node ? wishes->port : wishes->resp_port);
    /* Setups that share a network, each on a loopback address of its own, must not collide. */
    const char *loopback = strncmp(wishes->listen, "127.", 4) == 0 ? wishes->listen : "127.0.0.1";
    base_builder_format(out, "cluster_file: '%s/cluster.yaml'\nmemory: %s\nhttp.listen: '%s:%u'\n",
                        machine->etc,
                        admin_size_word(admin_setup_memory(wishes, process->kind)).text, loopback,
                        first + ADMIN_HOST_HTTP_OFFSET + process->number - 1);
    /* A line here wins over the cluster's stored setting, so only an option writes one. */
    if (wishes->metrics != NULL)
        base_builder_format(out, "metrics: %s\n",
                            strcmp(wishes->metrics, "on") == 0 ? "true" : "false");
}
