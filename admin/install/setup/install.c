#include "admin/install/setup/install.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/install/cluster/files.h"
#include "admin/install/cluster/hosts.h"
#include "admin/install/cluster/review.h"
#include "admin/install/setup/amend.h"
#include "admin/install/setup/data.h"
#include "admin/install/setup/host.h"
#include "admin/install/setup/keys.h"
#include "admin/install/setup/run.h"
#include "admin/install/setup/size.h"
#include "admin/install/setup/trial.h"
#include "lib/net/tcp.h"

static_assert(ADMIN_BATCH_FILES_MAX >= ADMIN_INVITE_FILES + 2 * ADMIN_SETUP_PROCESSES_MAX + 2,
              "a batch holds the keys, two files for each process, and two notes");

struct step {
    struct admin_setup_process process;
    struct admin_setup_file settings;
    struct admin_setup_file drop_in; /* It has no path if the process needs none. */
    struct base_builder settings_text, drop_in_text, amendments;
    bool has_other_dir; /* Its edited settings name another data directory. */
    bool is_formatted;
};

struct install {
    const struct admin_setup_machine *machine;
    const struct admin_setup_writer *writer;
    const struct admin_setup_wishes *wishes;
    const struct admin_invite *invite;
    struct admin_setup_wishes given, earlier;
    struct admin_setup_keys keys;
    struct step steps[ADMIN_SETUP_PROCESSES_MAX];
    size_t count;
    bool needs_restart;
};

static bool changes(const struct admin_setup_file *file)
{
    return file->outcome == ADMIN_SETUP_WRITTEN || file->outcome == ADMIN_SETUP_AMENDED;
}

/* ---- Reasons to refuse ---- */

static int check_host(const struct install *install)
{
    const char *before = install->earlier.host, *host = install->wishes->host;
    if (before == NULL || net_address_equal(before, host) || install->writer->force)
        return 0;
    return admin_refuse("%s was set up for the host %s, and this is %s. Hosts that share their "
                        "files, as network namespaces do, each need a --dir DIR of their own. If "
                        "the host was renamed, give --force",
                        install->machine->etc, before, host);
}

/* Such a node starts well, and no peer ever reaches it. */
static int check_listen(const struct install *install)
{
    const struct net_cluster_file *cluster = &install->invite->cluster;
    const char *listen = install->given.listen;
    char host[NET_ADDRESS_HOST_SIZE];
    if (listen == NULL || install->wishes->nodes == 0 || install->writer->force ||
        !net_address_is_loopback(listen))
        return 0;
    for (size_t i = 0; i < cluster->seed_count; i++) {
        if (admin_setup_host_rank(net_address_host(cluster->seeds[i], host)) == 0)
            return admin_refuse("--listen %s also applies to the nodes, and other machines such as "
                                "%s could not reach them. Give the IP address of %s, or ::. If a "
                                "tunnel forwards to them, give --force",
                                listen, host, install->wishes->host);
    }
    return 0;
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
static int check_port(const struct install *install, const struct admin_setup_process *process,
                      unsigned port, const char *option)
{
    struct net_tcp_listener listener;
    const struct admin_text address = admin_text("%s:%u", install->wishes->listen, port);
    if (net_tcp_listen(address.text, 1 /* backlog */, admin_why, &listener) != TORC_OK)
        return admin_refuse("%s %s; give another %s or --listen", process->name, admin_why, option);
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
    const struct admin_text dir = admin_setup_setting(node, "dir");
    if (dir.text[0] != '\0')
        ADMIN_STORE(before.dir, "%s", dir.text);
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

/* Returns the port in the process's present settings, or 0. */
static unsigned present_port(const struct admin_setup_process *process)
{
    const char *name = process->kind == ADMIN_SETUP_NODE ? "listen" : "resp.tls_listen";
    return net_address_port(admin_setup_setting(process, name).text);
}

/* The cluster map keeps a node's address, so the node would be unreachable after its next restart. An invite with
 * the new port shows that the operator means the move. */
static int check_move(const struct install *install, const struct step *step)
{
    const struct admin_setup_wishes *wishes = install->wishes;
    const struct admin_setup_process *node = &step->process;
    const struct net_cluster_file *cluster = &install->invite->cluster;
    unsigned before = present_port(node), port = admin_setup_port(wishes, node);
    bool is_empty;
    if (install->given.port == ADMIN_SETUP_UNSET || before == 0 || before == port ||
        install->writer->force || admin_host_port(cluster, wishes->host) == wishes->port ||
        (admin_setup_data_look(node, cluster, &is_empty) == 0 && is_empty))
        return 0;
    return admin_refuse("the cluster looks for %s at port %u, and would not find it at %u. For the "
                        "port of Redis clients, give --resp-port. To move the node, give --force, "
                        "restart it, and run %s, one machine at a time",
                        node->name, before, port, ADMIN_COMMAND("node address"));
}

/* Whether this machine's processes had the port before this run. */
static bool had_port(const struct install *install, const struct step *step)
{
    const struct admin_setup_wishes *earlier = &install->earlier;
    unsigned port = admin_setup_port(install->wishes, &step->process);
    if (!step->settings.exists)
        return admin_setup_runs(install->machine, &step->process);
    if (!changes(&step->settings) || earlier->port == ADMIN_SETUP_UNSET)
        return true;
    return present_port(&step->process) == port || port == earlier->resp_port ||
           (port >= earlier->port && port - earlier->port < earlier->nodes);
}

static bool had_cluster_port(const struct install *install,
                             const struct admin_setup_process *process, unsigned port)
{
    const struct admin_setup_wishes *earlier = &install->earlier;
    return net_address_port(admin_setup_setting(process, "resp.cluster_listen").text) == port ||
           (port >= earlier->cluster_port && port - earlier->cluster_port < earlier->routers);
}

/* ---- The plan ---- */

/* The file of options may be missing, or edited. */
static bool knows_earlier(const struct install *install, const struct admin_setup_process *process)
{
    const struct admin_setup_wishes *earlier = &install->earlier;
    char address[NET_CLUSTER_SEED_SIZE];
    if (earlier->nodes == ADMIN_SETUP_UNSET || earlier->routers == ADMIN_SETUP_UNSET ||
        earlier->port == ADMIN_SETUP_UNSET || earlier->resp_port == ADMIN_SETUP_UNSET ||
        earlier->listen == NULL)
        return false;
    if (process->kind == ADMIN_SETUP_ROUTER)
        return process->number <= earlier->routers;
    return process->number <= earlier->nodes && earlier->host != NULL &&
           admin_host_address(earlier->host, UINT16_MAX, address);
}

static bool is_same_dir(const char *one, const char *other)
{
    char a[PATH_MAX], b[PATH_MAX];
    return strcmp(one, other) == 0 ||
           (realpath(one, a) != NULL && realpath(other, b) != NULL && strcmp(a, b) == 0);
}

static int plan_amendments(const struct install *install, struct step *step)
{
    static struct net_small_file found;
    const struct admin_setup_process *process = &step->process;
    struct admin_setup_process before;
    struct admin_setup_wishes given = install->given;
    if (net_small_file_read_text(process->settings, admin_why, &found) != TORC_OK)
        return admin_refuse("%s; torc-setup cannot tell what it sets, so nothing was changed",
                            admin_why);
    const struct admin_setup_wishes *earlier =
        knows_earlier(install, process) ? &install->earlier : install->wishes;
    struct base_builder earlier_text = base_builder_empty(base_allocator_system());
    struct base_builder text = base_builder_empty(base_allocator_system());
    admin_setup_process_of(install->machine, earlier, process->kind, process->number, &before);
    admin_setup_settings(install->machine, earlier, &before, &earlier_text);
    base_builder_append(&text, admin_file_bytes(&found));
    if (process->number > given.data.count)
        given.data.count = 0; /* --data names no directory for this node. */
    const struct admin_setup_amendment amendment = {&given, base_builder_bytes(&earlier_text),
                                                    step->settings.content};
    if (admin_setup_amend(&amendment, &text, &step->amendments)) {
        base_builder_clear(&step->settings_text);
        base_builder_append(&step->settings_text, base_builder_bytes(&text));
        step->settings.content = base_builder_bytes(&step->settings_text);
        step->settings.outcome = ADMIN_SETUP_AMENDED;
    }
    step->has_other_dir =
        !is_same_dir(admin_setup_lines_value(base_builder_bytes(&text), "dir").text, process->dir);
    base_builder_fini(&earlier_text);
    base_builder_fini(&text);
    return 0;
}

static int plan_settings(const struct install *install, struct step *step)
{
    struct admin_setup_process *process = &step->process;
    admin_setup_settings(install->machine, install->wishes, process, &step->settings_text);
    step->settings.content = base_builder_bytes(&step->settings_text);
    step->settings.is_settings = true;
    ADMIN_STORE(step->settings.path, "%s", process->settings);
    if (admin_setup_files_plan(install->writer, &step->settings, 1) != 0)
        return 1;
    return step->settings.outcome == ADMIN_SETUP_KEPT ? plan_amendments(install, step) : 0;
}

/* The unit itself may write only to the default directory. */
static int plan_drop_in(const struct install *install, struct step *step)
{
    const struct admin_setup_process *node = &step->process;
    if (!install->machine->systemd || node->number > install->wishes->data.count)
        return 0;
    base_builder_format(&step->drop_in_text,
                        "[Unit]\nRequiresMountsFor=\"%s\"\n[Service]\nReadWritePaths=\"-%s\"\n",
                        node->dir, node->dir);
    step->drop_in.content = base_builder_bytes(&step->drop_in_text);
    step->drop_in.is_settings = true;
    ADMIN_STORE(step->drop_in.path, "/etc/systemd/system/%s.service.d/torc-setup.conf", node->unit);
    return admin_setup_files_plan(install->writer, &step->drop_in, 1);
}

static int plan_step(const struct install *install, struct step *step)
{
    const struct admin_setup_process *process = &step->process;
    bool is_node = process->kind == ADMIN_SETUP_NODE;
    int code = plan_settings(install, step);
    if (code == 0 && is_node && !step->has_other_dir)
        code = check_data(install, process) != 0 ? 2 : plan_drop_in(install, step);
    if (code == 0 && is_node)
        code = check_move(install, step);
    if (code == 0 && (is_node || process->number == 1) && !had_port(install, step))
        code = check_port(install, process, admin_setup_port(install->wishes, process),
                          is_node ? "--port" : "--resp-port");
    unsigned cluster_port = admin_setup_cluster_port(install->wishes, process);
    if (code == 0 && cluster_port != 0 && !had_cluster_port(install, process, cluster_port))
        code = check_port(install, process, cluster_port, "--cluster-port");
    return code;
}

/* An operator who names some disks rarely wants the other nodes on the system disk. Only nodes that this run would
 * format count, so a later run does not ask again. */
static bool agree_to_default_dirs(const struct install *install)
{
    const struct admin_setup_wishes *wishes = install->wishes;
    struct admin_text harm = {""};
    size_t count = 0;
    for (size_t i = wishes->data.count; wishes->data.count > 0 && i < wishes->nodes; i++) {
        const struct step *step = &install->steps[i];
        count += !step->has_other_dir && admin_setup_data_is_empty(step->process.dir);
    }
    if (count == 0)
        return true;
    admin_text_add(&harm,
                   "--data covers only %zu of %" PRIu64
                   " nodes. So %zu new node%s data in %s, which may be on the system disk. "
                   "Give --data once for each node. Nodes can share a disk, as in --data /disk1/a "
                   "--data /disk1/b.",
                   wishes->data.count, wishes->nodes, count,
                   count == 1 ? " keeps its" : "s keep their", install->machine->data);
    admin_agree_name_cluster(install->machine->etc, install->invite->cluster.cluster);
    return admin_review_agree(ADMIN_IS_DOUBTFUL, "Continue anyway?", harm.text);
}

static int plan(struct install *install)
{
    const uint64_t counts[] = {install->wishes->nodes, install->wishes->routers};
    for (enum admin_setup_kind kind = 0; kind < ADMIN_SETUP_KINDS; kind++) {
        if (check_count(install, kind, counts[kind]) != 0)
            return 2;
        for (unsigned number = 1; number <= counts[kind]; number++) {
            struct step *step = &install->steps[install->count++];
            step->settings_text = step->drop_in_text = step->amendments =
                base_builder_empty(base_allocator_system());
            admin_setup_process_of(install->machine, install->wishes, kind, number, &step->process);
            int code = plan_step(install, step);
            if (code != 0)
                return code;
        }
    }
    if (!agree_to_default_dirs(install))
        return 1;
    return admin_setup_keys_plan(install->machine, install->writer, install->wishes,
                                 install->invite, &install->keys);
}

/* ---- Files ---- */

/* Settings that already fail may be what this run repairs, so only a change for the worse is refused. */
static int try_draft(const struct install *install, const struct step *step)
{
    const struct admin_setup_process *process = &step->process;
    struct admin_text text, ignored;
    if (!step->settings.exists || !changes(&step->settings) ||
        admin_setup_trial(install->machine, process, admin_batch_draft(process->settings).text,
                          &text) ||
        !admin_setup_trial(install->machine, process, process->settings, &ignored))
        return 0;
    return admin_refuse("%s would not start with the new settings, so nothing was changed:\n%s",
                        process->name, text.text);
}

static int stage_step(const struct install *install, const struct step *step,
                      struct admin_batch *batch)
{
    const char *slash = strrchr(step->drop_in.path, '/');
    if (slash != NULL) {
        const struct admin_text dir =
            admin_text("%.*s", (int)(slash - step->drop_in.path), step->drop_in.path);
        if (admin_setup_make_dir(dir.text, NULL /* owner */) != 0 ||
            admin_setup_file_stage(install->writer, &step->drop_in, batch) != 0)
            return 1;
    }
    return admin_setup_file_stage(install->writer, &step->settings, batch) != 0
               ? 1
               : try_draft(install, step);
}

/* The options come last. If a kill comes before them, the same command still sees what it has to change. */
static int stage_all(const struct install *install, struct admin_batch *batch)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    int code = admin_setup_keys_note(install->machine, install->writer, install->invite, batch);
    for (size_t i = 0; code == 0 && i < ADMIN_INVITE_FILES; i++) {
        if (install->keys.files[i].path[0] != '\0')
            code = admin_setup_file_stage(install->writer, &install->keys.files[i], batch);
    }
    for (size_t i = 0; code == 0 && i < install->count; i++)
        code = stage_step(install, &install->steps[i], batch);
    admin_setup_wishes_write(install->wishes, &text);
    if (code == 0)
        code = admin_setup_note(install->writer, "options", base_builder_bytes(&text), batch);
    base_builder_fini(&text);
    return code;
}

static int write_files(const struct install *install)
{
    const struct net_file_owner caller = {geteuid(), getegid()};
    struct admin_batch batch;
    bool has_drop_in = false;
    if (admin_setup_make_dir(install->machine->notes, &caller) != 0)
        return 1;
    admin_batch_begin(&batch);
    int code = admin_batch_end(&batch, stage_all(install, &batch));
    for (size_t i = 0; i < install->count; i++)
        has_drop_in = has_drop_in || install->steps[i].drop_in.path[0] != '\0';
    if (code == 0 && has_drop_in &&
        !admin_setup_call((const char *[]){"systemctl", "daemon-reload", NULL}, NULL /* user */))
        code = admin_fail("`systemctl daemon-reload` has failed");
    return code;
}

static void print_files(const struct install *install)
{
    for (size_t i = 0; i < ADMIN_INVITE_FILES; i++)
        admin_setup_file_print(install->writer, &install->keys.files[i]);
    for (const struct step *step = install->steps; step < install->steps + install->count; step++) {
        admin_setup_file_print(install->writer, &step->settings);
        if (step->amendments.size > 0)
            fwrite(step->amendments.data, 1, step->amendments.size, stdout);
        admin_setup_file_print(install->writer, &step->drop_in);
    }
    if (install->keys.expiry_ms != 0)
        printf("the routers' certificate is valid until %s\n",
               admin_date(install->keys.expiry_ms, "an unknown date").text);
}

/* ---- Processes ---- */

static int start(struct install *install, const struct step *step)
{
    const struct admin_setup_machine *machine = install->machine;
    const struct admin_setup_process *process = &step->process;
    const struct admin_setup_file *key =
        &install->keys.files[process->kind == ADMIN_SETUP_NODE ? ADMIN_INVITE_CLUSTER_KEY
                                                               : ADMIN_INVITE_ROUTER_KEY];
    struct admin_text text;
    bool ran = admin_setup_runs(machine, process), is_dry = install->writer->dry_run;
    if (!is_dry && admin_setup_start(machine, process, true /* at_boot */) != 0)
        return 1;
    bool is_behind = ran && (changes(&step->settings) || changes(key) ||
                             admin_setup_awaits_restart(machine, process));
    install->needs_restart = install->needs_restart || is_behind;
    if (ran)
        printf("%s runs%s\n", process->name, is_behind ? " with its former key or settings" : "");
    else
        printf("%s %s on port %u; log: %s%s\n", is_dry ? "would start" : "started", process->name,
               admin_setup_port(install->wishes, process), machine->systemd ? "journalctl -u " : "",
               machine->systemd ? process->unit : process->log);
    /* A start has tried everything but the certificate. */
    bool is_tried = !ran && process->kind == ADMIN_SETUP_NODE;
    if (!is_dry && !is_tried && !admin_setup_trial(machine, process, process->settings, &text))
        return admin_fail("%s runs, but cannot serve with the files that it has now:\n%s",
                          process->name, text.text);
    return 0;
}

static void print_command(const struct install *install, const char *before, const char *verb)
{
    printf("%s\n  torc-setup %s", before, verb);
    if (install->machine->own_dir)
        printf(" --dir %s", admin_word(install->machine->etc).text);
    printf("\n");
}

/* Returns a node's address as a shell takes it: brackets need quotes. Empty: the host has none. */
static struct admin_text address_word(const char *host, unsigned port)
{
    char address[NET_CLUSTER_SEED_SIZE];
    if (port == 0 || !admin_host_address(host, port, address))
        return admin_text("");
    return admin_text(strchr(address, '[') != NULL ? "'%s'" : "%s", address);
}

static void print_wiped(const struct install *install, const struct admin_setup_process *node)
{
    const struct admin_text address =
        address_word(install->wishes->host, admin_setup_port(install->wishes, node));
    if (address.text[0] != '\0')
        printf("%s was empty, so %s is a new node. If its disk was only not mounted, stop\n"
               "the node, mount the disk, and start it again. If a cluster has lost a node there:\n"
               "  torc-admin replace %s --with %s --profile PROFILE\n",
               node->dir, node->name, install->wishes->host, address.text);
}

static void print_next_steps(const struct install *install, bool has_worked)
{
    const struct admin_setup_wishes *wishes = install->wishes;
    /* The commands name the first new node, because nodes that run already may not know the new ports yet. */
    unsigned new_port = 0;
    for (const struct step *step = install->steps; step < install->steps + install->count; step++) {
        if (new_port == 0 && step->is_formatted && !step->settings.exists)
            new_port = admin_setup_port(wishes, &step->process);
        if (step->is_formatted && step->settings.exists)
            print_wiped(install, &step->process);
    }
    const struct admin_text address = address_word(wishes->host, new_port);
    if (address.text[0] != '\0')
        printf(
            "New nodes wait for one of these commands, on the machine that has the profile:\n"
            "  torc-admin init --profile PROFILE  # for a new cluster, when all hosts are set up\n"
            "  torc-admin grow %s --profile PROFILE  # to join a running cluster\n"
            "  torc-admin replace OLD --with %s --profile PROFILE  # in place of a machine\n",
            address.text, address.text);
    if (install->needs_restart && has_worked)
        print_command(install,
                      "The changes need a restart, on one machine at a time:", "restart --wait");
    if (new_port != 0 && !install->machine->systemd)
        print_command(
            install, "Without systemd, start the processes after a crash or a boot with:", "start");
}

static int carry_out(struct install *install)
{
    int code = install->writer->dry_run ? 0 : write_files(install);
    if (code != 0)
        return code;
    print_files(install);
    for (struct step *step = install->steps; step < install->steps + install->count; step++) {
        if (step->process.kind == ADMIN_SETUP_NODE && !step->has_other_dir &&
            admin_setup_data_make(install->machine, install->writer, &step->process,
                                  &install->invite->cluster, &step->is_formatted) != 0)
            return 1;
    }
    for (size_t i = 0; i < install->count; i++)
        code |= start(install, &install->steps[i]);
    /* A later run would not say again that a node is new. */
    if (!install->writer->dry_run)
        print_next_steps(install, code == 0);
    return code;
}

/* Whether settings from before this run listen on an IPv4 address. */
static bool listens_on_ipv4(const struct install *install, enum admin_setup_kind kind)
{
    struct admin_setup_process first;
    struct net_address address;
    admin_setup_process_of(install->machine, &install->earlier, kind, 1, &first);
    if (access(first.settings, F_OK) != 0)
        return false;
    const struct admin_text value =
        admin_setup_setting(&first, kind == ADMIN_SETUP_NODE ? "listen" : "resp.tls_listen");
    /* The defaults of both programs are IPv4 addresses. */
    return !net_address_read(value.text, &address) || address.kind != NET_HOST_IPV6;
}

int admin_setup_install(const struct admin_setup_machine *machine,
                        const struct admin_setup_writer *writer, struct admin_setup_wishes *wishes,
                        const struct admin_invite *invite)
{
    static struct install install;
    memset(&install, 0, sizeof(install));
    install.machine = machine;
    install.writer = writer;
    install.wishes = wishes;
    install.given = *wishes;
    install.invite = invite;
    if (admin_setup_keys_check_invite(machine, writer, invite) != 0 ||
        admin_setup_wishes_read(admin_path(machine->notes, "options").text, &install.earlier) != 0)
        return 2;
    install.earlier.is_of_ipv4 = listens_on_ipv4(&install, ADMIN_SETUP_NODE) ||
                                 listens_on_ipv4(&install, ADMIN_SETUP_ROUTER);
    if (admin_setup_size(machine, writer, invite, &install.earlier, wishes) != 0 ||
        admin_setup_wishes_complete(wishes, &install.earlier, invite) != 0 ||
        check_host(&install) != 0 || check_listen(&install) != 0)
        return 2;
    int code = plan(&install);
    if (code == 0 && wishes->host != NULL)
        printf("this machine is the host %s\n", wishes->host);
    if (code == 0 &&
        (wishes->nodes != install.earlier.nodes || wishes->routers != install.earlier.routers))
        admin_setup_size_print(wishes, stdout);
    if (code == 0)
        code = carry_out(&install);
    for (struct step *step = install.steps; step < install.steps + install.count; step++) {
        base_builder_fini(&step->settings_text);
        base_builder_fini(&step->drop_in_text);
        base_builder_fini(&step->amendments);
    }
    return code;
}
