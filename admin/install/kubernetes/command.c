/*
 * The command line of `kubernetes`, and the loop that starts its rounds.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/keys.h"
#include "admin/install/kubernetes/api.h"
#include "admin/install/kubernetes/commands.h"
#include "admin/install/kubernetes/round.h"
#include "lib/base/assert.h"

enum {
    COUNT_MIN = 3,
    NODE_PORT = 7401,
    NAME_LENGTH_MAX = 63,
    HOSTS_LENGTH_MAX = 230, /* Leaves room for the ordinal, the scheme and the port. */
    STEP_PAUSE_MS = 200,
    WAIT_PAUSE_MS = 1000,
    IDLE_PAUSE_MS = 15000,
};

/* Returns the round's status. */
static int run_round(const struct admin_kube_round *round)
{
    fflush(stdout);
    const pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGTERM);
        int code = admin_kube_round(round);
        fflush(stdout);
        _exit(code);
    }
    int status;
    if (child < 0 || waitpid(child, &status, 0) != child)
        return admin_fail("cannot start a process: %s", strerror(errno));
    return WIFEXITED(status) ? WEXITSTATUS(status)
                             : admin_fail("a step was killed by signal %d", WTERMSIG(status));
}

/* The file stays during later trouble, since the pod's readiness only tells Helm that an install or upgrade is complete. */
static int mark_ready(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    return fd >= 0 && close(fd) == 0 ? 0 : admin_fail("cannot make %s: %s", path, strerror(errno));
}

static int run(struct admin_kube_round *round, const char *work_dir)
{
    struct admin_text ready = admin_path(work_dir, "ready");
    ADMIN_STORE(round->profile, "%s/profile", work_dir);
    ADMIN_STORE(round->new_profile, "%s/new", work_dir);
    if (mkdir(round->profile, S_IRWXU) != 0 && errno != EEXIST)
        return admin_refuse("cannot make %s: %s; --work-dir must be a directory that the command "
                            "can write to",
                            round->profile, strerror(errno));
    /* With --profile, the commands would print that option in their advice, which is wrong in any other pod. */
    admin_keys_ignore_environment();
    setenv("TORC_PROFILE", round->profile, 1 /* overwrite */);
    round->said =
        mmap(NULL, sizeof(*round->said), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    TORC_ASSERT(round->said != MAP_FAILED);
    for (;;) {
        const int status = run_round(round);
        if (status == ADMIN_KUBE_ROUND_DONE && mark_ready(ready.text) != 0)
            return 1;
        if (status != ADMIN_KUBE_ROUND_DONE && status != ADMIN_KUBE_ROUND_WAITS && status != 0)
            round->said->text[0] = '\0'; /* The log then also shows that the trouble is over. */
        (void)admin_wait_delay(status == 0                        ? STEP_PAUSE_MS
                               : status == ADMIN_KUBE_ROUND_WAITS ? WAIT_PAUSE_MS
                                                                  : IDLE_PAUSE_MS);
    }
}

static int check(const struct admin_kube_round *round, const char *work_dir)
{
    const size_t length = strlen(round->name);
    if (length == 0 || length > NAME_LENGTH_MAX ||
        strspn(round->name, "abcdefghijklmnopqrstuvwxyz0123456789-") != length)
        return admin_refuse("NAME is '%s'; it must have at most %d small letters, digits and "
                            "hyphens, such as torc",
                            round->name, NAME_LENGTH_MAX);
    if (round->count == 0)
        return admin_refuse("--count is missing: the number of nodes, at least %d", COUNT_MIN);
    const char *mark = round->hosts != NULL ? strchr(round->hosts, '#') : NULL;
    if (mark == NULL || strchr(mark + 1, '#') != NULL || strlen(round->hosts) > HOSTS_LENGTH_MAX)
        return admin_refuse("--hosts must be a host name with one # for the pod's ordinal, such as "
                            "torc-node-#.torc-nodes.default.svc, in at most %d bytes",
                            HOSTS_LENGTH_MAX);
    if (work_dir == NULL)
        return admin_refuse("--work-dir is missing: a directory for a copy of the keys");
    return admin_kube_open(round->account_dir);
}

static const struct admin_usage usage = {
    "torc-admin kubernetes NAME --count N --hosts PATTERN --work-dir DIR [OPTIONS]",
    "Runs in a pod of the Helm chart, and keeps the cluster in the StatefulSet NAME-node at N\n"
    "nodes. If the cluster's Secrets do not exist, it makes them and creates the cluster. It\n"
    "starts new pods and runs `grow`. It runs `shrink` before it stops a pod, and then deletes\n"
    "that pod's volume. It renews the routers' certificate 30 days before the expiry.\n"
    "\n"
    "The command runs until a signal stops it, and repeats a step that fails. It makes the file\n"
    "DIR/ready once the cluster has N nodes. docs/run/kubernetes.md describes the "
    "chart.\n" ADMIN_EXIT_HELP,
    "  torc-admin kubernetes torc --count 3 --hosts 'torc-node-#.torc-nodes.default.svc' \\\n"
    "      --names torc,torc.default.svc --work-dir /state\n",
    1, 1};

int admin_kubernetes_main(int argc, char **argv)
{
    static struct admin_kube_round round = {.names = "",
                                            .port = NODE_PORT,
                                            .account_dir =
                                                "/var/run/secrets/kubernetes.io/serviceaccount"};
    const char *work_dir = NULL;
    const struct admin_option options[] = {
        {"--count", ADMIN_OPTION_NUMBER, "N", "how many nodes the cluster should have",
         &round.count, COUNT_MIN, ADMIN_KUBE_PODS_MAX},
        ADMIN_TEXT_OPTION("--hosts", "PATTERN",
                          "the host name that each node advertises, with # for the pod's ordinal",
                          &round.hosts),
        {"--port", ADMIN_OPTION_NUMBER, "PORT", "the nodes' port (7401)", &round.port, 1024,
         UINT16_MAX},
        ADMIN_TEXT_OPTION(
            "--names", "NAMES",
            "names or IP addresses by which clients reach the routers, with commas between",
            &round.names),
        {"--history-size", ADMIN_OPTION_SIZE, "SIZE",
         "make the claim NAME-history with this size, unless it exists", &round.history_size, 1,
         INT64_MAX},
        ADMIN_TEXT_OPTION("--history-class", "CLASS",
                          "the storage class of that claim (the default class)",
                          &round.history_class),
        ADMIN_TEXT_OPTION("--work-dir", "DIR", "gets a copy of the keys, so keep it in memory",
                          &work_dir),
        ADMIN_TEXT_OPTION(
            "--account", "DIR",
            "has the files token, namespace and ca.crt (those of the pod's ServiceAccount)",
            &round.account_dir),
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    round.name = argv[1];
    code = check(&round, work_dir);
    if (code != 0)
        return code;
    if (admin_is_dry_run)
        printf("The command keeps the cluster in the StatefulSet %s-node at %u nodes.\n",
               round.name, (unsigned)round.count);
    return admin_dry_run_stops() ? 1 : run(&round, work_dir);
}
