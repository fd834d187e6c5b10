/*
 * admin/install/kubernetes/round -- one round of the controller: it reads the state, and takes one step.
 *
 * Each round is a process of its own. So it has the newest keys and token, and may end by running another command of
 * torc-admin in its place. Functions that return an int return 0, or the status with which the round ends.
 */
#ifndef TORC_ADMIN_INSTALL_KUBERNETES_ROUND_H
#define TORC_ADMIN_INSTALL_KUBERNETES_ROUND_H

#include <limits.h>

#include "admin/cli/text.h"
#include "admin/install/kubernetes/plan.h"

/* A round ends with 0 after a step, with one of these, or with the exit status of a failure. */
enum { ADMIN_KUBE_ROUND_WAITS = 10, ADMIN_KUBE_ROUND_DONE = 11 };

struct admin_kube_round {
    const char *name;  /* The names of all objects begin with it. */
    const char *hosts; /* The host name of each node's pod, with one # for its ordinal. */
    const char *names; /* The routers' certificate must have these, with commas between. */
    const char *account_dir;
    uint64_t count, port;
    uint64_t history_size;      /* The size of the claim NAME-history. 0: none is made. */
    const char *history_class;  /* NULL: the default storage class. */
    char profile[PATH_MAX];     /* A copy of the Secrets, which each round renews. */
    char new_profile[PATH_MAX]; /* `cluster new` makes this directory. */
    struct admin_text *said;    /* The last line of the log, in memory that all rounds share. */
};

/* ---- round.c ---- */

int admin_kube_round(const struct admin_kube_round *round);

/* ---- survey.c ---- */

struct admin_text admin_kube_host(const struct admin_kube_round *round, uint32_t ordinal);
struct admin_text admin_kube_address(const struct admin_kube_round *round, uint32_t ordinal);
/* Asks the nodes. `facts` has `wanted`, `replicas` and `is_recorded` before, and all else after. */
int admin_kube_survey(const struct admin_kube_round *round, struct admin_kube_facts *facts);

/* ---- secrets.c ---- */

/* Copies the cluster's Secrets into `profile`. If none exists, it first makes them of `new_profile`.
 * *ret_are_missing: that directory does not exist either, so nothing was done. */
int admin_kube_secrets_fetch(const struct admin_kube_round *round, bool *ret_are_missing);
/* Stores the certificate and key of `profile`. */
int admin_kube_secrets_store_certificate(const struct admin_kube_round *round);
/* These read and write the ConfigMap that says that the cluster was made. */
int admin_kube_secrets_is_recorded(const struct admin_kube_round *round, bool *ret_is_recorded);
int admin_kube_secrets_record(const struct admin_kube_round *round);

/* ---- certificate.c ---- */

/* Issues a new certificate in `profile` if the present one expires soon, or lacks one of `names`. A certificate that
 * the profile's CA has not issued stays. */
int admin_kube_certificate_renew(const struct admin_kube_round *round, bool *ret_is_renewed);

#endif /* TORC_ADMIN_INSTALL_KUBERNETES_ROUND_H */
