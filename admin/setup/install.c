#include "admin/setup/install.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/cluster/hosts.h"
#include "admin/setup/data.h"
#include "admin/setup/run.h"
#include "net/fields.h"
#include "net/tcp.h"

enum { PROCESSES_MAX = ADMIN_SETUP_NODES_MAX + ADMIN_SETUP_ROUTERS_MAX };

struct step {
    struct admin_setup_process process;
    bool is_new;        /* It had no settings. */
    bool is_changed;    /* A file that it reads only at its start was written. */
    bool has_other_dir; /* Its edited settings may name another data directory. */
    bool is_formatted;
};

struct install {
    const struct admin_setup_machine *machine;
    const struct admin_setup_writer *writer;
    const struct admin_setup_wishes *wishes;
    const struct admin_invite *invite;
    struct admin_setup_wishes earlier;
    struct step steps[PROCESSES_MAX];
    size_t count;
    bool needs_restart;
};

/* ---- Reasons to refuse ---- */

static int check_invite(const struct install *install)
{
    static struct net_cluster_file found;
    static struct net_small_file note;
    const struct admin_setup_machine *machine = install->machine;
    char path[PATH_MAX], error[NET_KEY_ERROR_SIZE], text[2 * NET_CLUSTER_ID_SIZE + 1];
    admin_setup_path(path, "%s/cluster.yaml", machine->etc);
    if (net_cluster_file_read(path, error, &found) == TORC_OK &&
        memcmp(found.cluster, install->invite->cluster.cluster, NET_CLUSTER_ID_SIZE) != 0)
        return admin_refuse("%s belongs to another cluster, %s. To give that one up, run "
                            "`torc-setup stop`, and delete this directory and the nodes' data",
                            machine->etc, net_fields_hex(found.cluster, NET_CLUSTER_ID_SIZE, text));
    admin_setup_path(path, "%s/invite-made", machine->notes);
    if (install->writer->force || net_small_file_read(path, error, &note) != TORC_OK)
        return 0;
    snprintf(text, sizeof(text), "%.*s", (int)(note.size < 20 ? note.size : 20),
             (const char *)note.bytes);
    if (install->invite->made_ms < strtoull(text, NULL, 10))
        return admin_refuse("this machine has read a newer invite, and this one could bring back a "
                            "key that was replaced; give the newest invite of the profile");
    return 0;
}

static int check_host(const struct install *install)
{
    const char *before = install->earlier.host, *host = install->wishes->host;
    if (before == NULL || strcasecmp(before, host) == 0 || install->writer->force)
        return 0;
    return admin_refuse("%s was set up for the host %s, and this is %s. Hosts that share their "
                        "files, as network namespaces do, each need a --dir DIR of their own. If "
                        "the host was renamed, give --force",
                        install->machine->etc, before, host);
}

static int check_count(const struct install *install, enum admin_setup_kind kind, uint64_t count)
{
    struct admin_setup_process next;
    admin_setup_process_of(install->machine, install->wishes, kind, (unsigned)count + 1, &next);
    if (access(next.settings, F_OK) != 0)
        return 0;
    return admin_refuse(
        "this machine has %s, and torc-setup removes no process. To remove it, %s"
        "run `torc-setup stop %s`, and delete %s",
        next.name, kind == ADMIN_SETUP_NODE ? "take it out of the cluster (`node remove`), " : "",
        next.name, next.settings);
}

/* A router would share its port with a router of another cluster, and not notice. */
static int check_port(const struct install *install, const struct admin_setup_process *process)
{
    char address[NET_TCP_ADDRESS_SIZE] = "", text[NET_TCP_TEXT_SIZE];
    struct net_tcp_listener listener;
    admin_text_add(address, sizeof(address), "%s:%u", install->wishes->listen,
                   admin_setup_port(install->wishes, process));
    if (net_tcp_listen(address, 1 /* backlog */, text, &listener) != TORC_OK)
        return admin_refuse("%s %s; give another %s or --listen", process->name, text,
                            process->kind == ADMIN_SETUP_NODE ? "--port" : "--resp-port");
    close(listener.fd);
    return 0;
}

static int check_data(const struct install *install, const struct admin_setup_process *node)
{
    struct admin_setup_process before;
    bool is_empty, was_empty;
    for (size_t i = 0; i + 1 < node->number; i++) {
        if (strcmp(install->steps[i].process.dir, node->dir) == 0)
            return admin_refuse("two nodes would have %s; each needs a directory of its own",
                                node->dir);
    }
    const struct net_cluster_file *cluster = &install->invite->cluster;
    admin_setup_process_of(install->machine, &install->earlier, node->kind, node->number, &before);
    if (admin_setup_data_look(node, cluster, &is_empty) != 0)
        return 2;
    if (!is_empty || strcmp(before.dir, node->dir) == 0 || access(node->settings, F_OK) != 0)
        return 0;
    if (admin_setup_data_look(&before, cluster, &was_empty) == 0 && was_empty)
        return 0;
    return admin_refuse("%s has its data in %s, and would start without it. Stop it, move the data "
                        "to %s, and repeat this command",
                        node->name, before.dir, node->dir);
}

static int plan(struct install *install)
{
    const uint64_t counts[] = {install->wishes->nodes, install->wishes->routers};
    for (enum admin_setup_kind kind = 0; kind < ADMIN_SETUP_KINDS; kind++) {
        if (check_count(install, kind, counts[kind]) != 0)
            return 2;
        for (unsigned number = 1; number <= counts[kind]; number++) {
            struct step *step = &install->steps[install->count++];
            admin_setup_process_of(install->machine, install->wishes, kind, number, &step->process);
            step->is_new = access(step->process.settings, F_OK) != 0;
            if (kind == ADMIN_SETUP_NODE && check_data(install, &step->process) != 0)
                return 2;
            if (step->is_new && (kind == ADMIN_SETUP_NODE || number == 1) &&
                !admin_setup_runs(install->machine, &step->process) &&
                check_port(install, &step->process) != 0)
                return 2;
        }
    }
    return 0;
}

/* ---- Files ---- */

static int remember(const struct install *install)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    admin_setup_wishes_write(install->wishes, &text);
    int code = admin_setup_note(install->writer, "options", base_builder_bytes(&text));
    base_builder_clear(&text);
    base_builder_format(&text, "%" PRIu64 "\n", install->invite->made_ms);
    if (code == 0)
        code = admin_setup_note(install->writer, "invite-made", base_builder_bytes(&text));
    base_builder_fini(&text);
    return code;
}

/* A machine gets only the secrets that its processes need. */
static int write_keys(struct install *install)
{
    static struct admin_setup_file files[ADMIN_INVITE_FILES];
    const struct admin_setup_user *users = install->machine->users;
    for (enum admin_invite_file i = 0; i < ADMIN_INVITE_FILES; i++) {
        files[i] = (struct admin_setup_file){.content = admin_invite_content(install->invite, i)};
        admin_setup_path(files[i].path, "%s/%s", install->machine->etc, admin_invite_names[i]);
    }
    struct admin_setup_file *cluster_key = &files[ADMIN_INVITE_CLUSTER_KEY];
    struct admin_setup_file *router_key = &files[ADMIN_INVITE_ROUTER_KEY];
    files[ADMIN_INVITE_CLUSTER_FILE].is_settings = true;
    cluster_key->owner = &users[ADMIN_SETUP_NODE].owner;
    router_key->owner = files[ADMIN_INVITE_TLS_KEY].owner = &users[ADMIN_SETUP_ROUTER].owner;
    _Static_assert(ADMIN_INVITE_CLUSTER_KEY == ADMIN_INVITE_CLUSTER_FILE + 1, "they go together");
    _Static_assert(ADMIN_INVITE_TLS_CERT == ADMIN_INVITE_TLS_KEY + 1, "they go together");
    int code = admin_setup_files_write(install->writer, &files[ADMIN_INVITE_CLUSTER_FILE],
                                       install->wishes->nodes > 0 ? 2 : 1);
    if (code == 0 && install->wishes->routers > 0)
        code = admin_setup_files_write(install->writer, router_key, 1);
    if (code == 0 && install->wishes->routers > 0)
        code = admin_setup_files_write(install->writer, &files[ADMIN_INVITE_TLS_KEY], 2);
    for (struct step *step = install->steps; step < install->steps + install->count; step++)
        step->is_changed =
            (step->process.kind == ADMIN_SETUP_NODE ? cluster_key : router_key)->outcome ==
            ADMIN_SETUP_WRITTEN;
    return code;
}

static bool file_has(const char *path, const char *text)
{
    static struct net_small_file file;
    char error[NET_KEY_ERROR_SIZE];
    return net_small_file_read_text(path, error, &file) == TORC_OK &&
           memmem(file.bytes, file.size, text, strlen(text)) != NULL;
}

static int write_settings(const struct install *install, struct step *step)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    admin_setup_settings(install->machine, install->wishes, &step->process, &text);
    struct admin_setup_file file = {.content = base_builder_bytes(&text), .is_settings = true};
    admin_setup_path(file.path, "%s", step->process.settings);
    int code = admin_setup_files_write(install->writer, &file, 1);
    step->is_changed = step->is_changed || file.outcome == ADMIN_SETUP_WRITTEN;
    step->has_other_dir =
        file.outcome == ADMIN_SETUP_KEPT && !file_has(file.path, step->process.dir);
    base_builder_fini(&text);
    return code;
}

/* The unit itself may write only to the default directory. */
static int write_drop_in(const struct install *install, const struct admin_setup_process *node)
{
    char dir[PATH_MAX];
    struct base_builder text = base_builder_empty(base_allocator_system());
    base_builder_format(&text,
                        "[Unit]\nRequiresMountsFor=\"%s\"\n[Service]\nReadWritePaths=\"-%s\"\n",
                        node->dir, node->dir);
    struct admin_setup_file file = {.content = base_builder_bytes(&text), .is_settings = true};
    admin_setup_path(dir, "/etc/systemd/system/%s.service.d", node->unit);
    admin_setup_path(file.path, "%s/torc-setup.conf", dir);
    int code = install->writer->dry_run ? 0 : admin_setup_make_dir(dir, NULL /* owner */);
    if (code == 0)
        code = admin_setup_files_write(install->writer, &file, 1);
    if (code == 0 && !install->writer->dry_run &&
        !admin_setup_call((const char *[]){"systemctl", "daemon-reload", NULL}, NULL /* user */))
        code = admin_fail("`systemctl daemon-reload` has failed");
    base_builder_fini(&text);
    return code;
}

static int prepare(const struct install *install, struct step *step)
{
    const struct admin_setup_process *process = &step->process;
    int code = write_settings(install, step);
    if (code != 0 || process->kind != ADMIN_SETUP_NODE || step->has_other_dir)
        return code;
    if (install->machine->systemd && process->number <= install->wishes->data.count &&
        write_drop_in(install, process) != 0)
        return 1;
    return admin_setup_data_make(install->machine, install->writer, process,
                                 &install->invite->cluster, &step->is_formatted);
}

/* ---- Processes ---- */

static int start(struct install *install, const struct step *step)
{
    const struct admin_setup_process *process = &step->process;
    bool ran = admin_setup_runs(install->machine, process), is_dry = install->writer->dry_run;
    if (!is_dry && admin_setup_start(install->machine, process, true /* at_boot */) != 0)
        return 1;
    install->needs_restart = install->needs_restart || (ran && step->is_changed);
    if (ran)
        printf("%s runs%s\n", process->name,
               step->is_changed ? " with its former key or settings" : "");
    else
        printf("%s %s on port %u; log: %s%s\n", is_dry ? "would start" : "started", process->name,
               admin_setup_port(install->wishes, process),
               install->machine->systemd ? "journalctl -u " : "",
               install->machine->systemd ? process->unit : process->log);
    return 0;
}

static void print_command(const struct install *install, const char *before, const char *verb)
{
    printf("%s\n  torc-setup %s", before, verb);
    if (install->machine->own_dir) {
        printf(" --dir ");
        admin_word_write(install->machine->etc, stdout);
    }
    printf("\n");
}

static void print_wiped(const struct install *install, const struct admin_setup_process *node)
{
    char address[NET_CLUSTER_SEED_SIZE];
    if (admin_host_address(install->wishes->host, admin_setup_port(install->wishes, node), address))
        printf("%s was empty, so %s is a new node. If its disk was only not mounted, stop\n"
               "the node, mount the disk, and start it again. If a cluster has lost a node there:\n"
               "  torc-admin node replace NUMBER --with %s --profile PROFILE\n",
               node->dir, node->name, address);
}

static void print_next_steps(const struct install *install)
{
    const struct admin_setup_wishes *wishes = install->wishes;
    char address[NET_CLUSTER_SEED_SIZE];
    bool has_new = false;
    for (const struct step *step = install->steps; step < install->steps + install->count; step++) {
        has_new = has_new || (step->is_formatted && step->is_new);
        if (step->is_formatted && !step->is_new)
            print_wiped(install, &step->process);
    }
    if (wishes->host != NULL && wishes->routers > 0 &&
        admin_host_port(&install->invite->cluster, wishes->host) == 0)
        printf("note: the invite's hosts lack %s. If its certificate does too, clients refuse "
               "these routers:\n  torc-admin cluster cert --hosts %s --profile PROFILE\n",
               wishes->host, wishes->host);
    if (has_new && admin_host_address(wishes->host, (unsigned)wishes->port, address))
        printf(
            "New nodes wait for one of these commands, on the machine that has the profile:\n"
            "  torc-admin init --profile PROFILE  # for a new cluster, when all hosts are set up\n"
            "  torc-admin node add %s --profile PROFILE  # to join a running cluster\n"
            "  torc-admin node replace NUMBER --with %s --profile PROFILE  # for a lost node\n",
            address, address);
    if (install->needs_restart)
        print_command(install, "The changes need a restart, on one machine at a time:", "restart");
    if (has_new && !install->machine->systemd)
        print_command(
            install, "Without systemd, start the processes after a crash or a boot with:", "start");
}

int admin_setup_install(const struct admin_setup_machine *machine,
                        const struct admin_setup_writer *writer, struct admin_setup_wishes *wishes,
                        const struct admin_invite *invite)
{
    static struct install install;
    char path[PATH_MAX];
    memset(&install, 0, sizeof(install));
    install.machine = machine;
    install.writer = writer;
    install.wishes = wishes;
    install.invite = invite;
    admin_setup_path(path, "%s/options", machine->notes);
    if (check_invite(&install) != 0 || admin_setup_wishes_read(path, &install.earlier) != 0 ||
        admin_setup_wishes_complete(wishes, &install.earlier, invite) != 0 ||
        check_host(&install) != 0 || plan(&install) != 0)
        return 2;
    if (wishes->host != NULL)
        printf("this machine is the host %s\n", wishes->host);
    const struct net_file_owner caller = {geteuid(), getegid()};
    if ((!writer->dry_run && admin_setup_make_dir(machine->notes, &caller) != 0) ||
        remember(&install) != 0 || write_keys(&install) != 0)
        return 1;
    for (size_t i = 0; i < install.count; i++) {
        if (prepare(&install, &install.steps[i]) != 0)
            return 1;
    }
    int code = 0;
    for (size_t i = 0; i < install.count; i++)
        code |= start(&install, &install.steps[i]);
    if (code == 0 && !writer->dry_run)
        print_next_steps(&install);
    return code;
}
