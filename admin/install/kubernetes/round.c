#include "admin/install/kubernetes/round.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/install/kubernetes/api.h"

/* The first three pods exist at any size, so they are the seeds. */
enum { SEED_COUNT = 3, LIST_SIZE = ADMIN_KUBE_PODS_MAX * CLUSTER_ADDRESS_SIZE };

/* Prints a line, unless the last line was the same. */
__attribute__((format(printf, 2, 3))) static void say(const struct admin_kube_round *round,
                                                      const char *format, ...)
{
    struct admin_text line;
    ADMIN_FORMAT(line.text, format);
    if (strcmp(line.text, round->said->text) != 0)
        printf("%s\n", line.text);
    *round->said = line;
}

/* ---- Other commands ---- */

/* Runs another command in the place of this round. It returns only if that fails. */
static int become(const char *const *words)
{
    fflush(stdout);
    execv("/proc/self/exe", (char *const *)(uintptr_t)words);
    return admin_fail("cannot run `%s %s`: %s", words[0], words[1], strerror(errno));
}
#define BECOME(...) become((const char *const[]){"torc-admin", __VA_ARGS__, NULL})

/* The advice of `cluster new` and `init` is for machines, and would mislead the reader of a pod's log. */
static void drop_output(void)
{
    fflush(stdout);
    int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (null >= 0)
        dup2(null, STDOUT_FILENO);
}

static int make_profile(const struct admin_kube_round *round)
{
    struct admin_text hosts = {""};
    for (uint32_t i = 0; i < SEED_COUNT; i++)
        admin_text_add(&hosts, "%s%s", i == 0 ? "" : ",", admin_kube_host(round, i).text);
    struct admin_text port = admin_text("%u", (uint16_t)round->port);
    say(round, "Making the keys, the certificate and the password.");
    drop_output();
    return BECOME("cluster", "new", round->new_profile, "--hosts", hosts.text, "--port", port.text,
                  "--names", round->names);
}

/* ---- Pods and volumes ---- */

static struct admin_kube_object scale_of(const struct admin_kube_round *round)
{
    return admin_kube_object(ADMIN_KUBE_SCALE_OF_SET, "%s-node", round->name);
}

static int read_replicas(const struct admin_kube_round *round, uint32_t *ret_replicas)
{
    json_t *scale = NULL;
    int code = admin_kube_get(scale_of(round), &scale);
    if (code == 0 && scale == NULL)
        code = admin_fail("the StatefulSet %s does not exist", scale_of(round).name);
    /* Kubernetes leaves the field out if it is 0. */
    *ret_replicas = (uint32_t)admin_json_get_number(json_object_get(scale, "spec"), "replicas");
    json_decref(scale);
    return code;
}

static int scale(const struct admin_kube_round *round, uint32_t replicas)
{
    return admin_kube_patch(scale_of(round), ADMIN_JSON("spec", ADMIN_JSON("replicas", replicas)));
}

/* The claim must outlive each revision of the release, so Helm must not own it (docs/understand/deployment.md). */
static int make_history_claim(const struct admin_kube_round *round)
{
    const struct admin_kube_object claim =
        admin_kube_object(ADMIN_KUBE_CLAIM, "%s-history", round->name);
    json_t *present = NULL;
    const int code = admin_kube_get(claim, &present);
    if (code != 0 || present != NULL) {
        json_decref(present);
        return code;
    }
    say(round, "Making the claim %s.", claim.name);
    json_t *spec = ADMIN_JSON("accessModes", json_pack("[s]", "ReadWriteOnce"), "resources",
                              ADMIN_JSON("requests", ADMIN_JSON("storage", round->history_size)));
    if (round->history_class != NULL)
        ADMIN_JSON_SET(spec, "storageClassName", round->history_class);
    return admin_kube_create(claim, round->name, ADMIN_JSON("spec", spec));
}

/* Kubernetes keeps a deleted claim until its pod has stopped. So if this round dies halfway, the node still answers, and
 * the next round comes here again. */
static int release(const struct admin_kube_round *round, const struct admin_kube_step *step)
{
    int code = 0;
    for (uint32_t i = 0; i < ADMIN_KUBE_PODS_MAX && code == 0; i++) {
        if (step->pods[i])
            code = admin_kube_delete(
                admin_kube_object(ADMIN_KUBE_CLAIM, "data-%s-node-%u", round->name, i));
    }
    if (code == 0)
        code = scale(round, step->replicas);
    for (uint32_t i = 0; i < step->replicas && code == 0; i++) {
        if (step->pods[i])
            code =
                admin_kube_delete(admin_kube_object(ADMIN_KUBE_POD, "%s-node-%u", round->name, i));
    }
    return code;
}

/* ---- The round ---- */

static int take(const struct admin_kube_round *round, const struct admin_kube_step *step)
{
    static char pods[LIST_SIZE], addresses[LIST_SIZE];
    for (uint32_t i = 0; i < ADMIN_KUBE_PODS_MAX; i++) {
        if (!step->pods[i])
            continue;
        admin_append(addresses, LIST_SIZE, "%s%s", pods[0] == '\0' ? "" : ",",
                     admin_kube_address(round, i).text);
        admin_append(pods, LIST_SIZE, "%s%s-node-%u", pods[0] == '\0' ? "" : ", ", round->name, i);
    }
    switch (step->action) {
    case ADMIN_KUBE_DONE:
        say(round, "The cluster has %u nodes, as wanted.", step->replicas);
        return ADMIN_KUBE_ROUND_DONE;
    case ADMIN_KUBE_WAIT:
        say(round, "Waiting: %s%s%s.", step->reason, pods[0] == '\0' ? "" : ": ", pods);
        return ADMIN_KUBE_ROUND_WAITS;
    case ADMIN_KUBE_SCALE:
        say(round, "Scaling the StatefulSet to %u pods.", step->replicas);
        return scale(round, step->replicas);
    case ADMIN_KUBE_INIT:
        say(round, "Creating the cluster of %s.", pods);
        drop_output();
        return BECOME("init", "--nodes", addresses, "--yes");
    case ADMIN_KUBE_RECORD:
        return admin_kube_secrets_record(round);
    case ADMIN_KUBE_WATCH:
        return BECOME("grow", "--watch");
    case ADMIN_KUBE_RELEASE:
        say(round, "Deleting the volumes of the nodes that have left the cluster: %s.", pods);
        return release(round, step);
    case ADMIN_KUBE_GROW:
        say(round, "Adding %s.", pods);
        return BECOME("grow", addresses, "--yes");
    case ADMIN_KUBE_SHRINK:
        say(round, "Moving all data off %s. No pod stops before that is done.", pods);
        return BECOME("shrink", addresses, "--yes");
    }
    return 1;
}

static int renew_certificate(const struct admin_kube_round *round)
{
    bool is_renewed;
    int code = admin_kube_certificate_renew(round, &is_renewed);
    if (code != 0 || !is_renewed)
        return code;
    say(round, "Renewing the routers' certificate.");
    return admin_kube_secrets_store_certificate(round);
}

int admin_kube_round(const struct admin_kube_round *round)
{
    static struct admin_kube_facts facts;
    bool are_missing = false;
    facts.wanted = (uint32_t)round->count;
    int code = admin_kube_open(round->account_dir);
    /* Only the recorder needs the claim, so a failure must not hold up the other steps. */
    if (code == 0 && round->history_size != 0)
        (void)make_history_claim(round);
    if (code == 0)
        code = admin_kube_secrets_fetch(round, &are_missing);
    if (are_missing)
        return make_profile(round);
    if (code == 0)
        code = renew_certificate(round);
    if (code == 0)
        code = admin_kube_secrets_is_recorded(round, &facts.is_recorded);
    if (code == 0)
        code = read_replicas(round, &facts.replicas);
    if (code == 0)
        code = admin_kube_survey(round, &facts);
    if (code != 0)
        return code;
    const struct admin_kube_step step = admin_kube_plan(&facts);
    return take(round, &step);
}
