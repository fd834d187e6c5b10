/*
 * admin/devcluster/secure -- what `dev up --secure` adds to a dev cluster: keys between its processes, TLS,
 * and a password for the user `default`. Every step can be repeated after a crash.
 *
 * The functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_SECURE_H
#define TORC_ADMIN_DEVCLUSTER_SECURE_H

#include <stdio.h>

#include "admin/client/dev_file.h"

/* In the cluster's directory. admin/client/keys.h looks for the first two too. */
#define ADMIN_SECURE_CLUSTER_FILE "keys/cluster.yaml"
#define ADMIN_SECURE_CLUSTER_KEY  "keys/cluster.key"
#define ADMIN_SECURE_ROUTER_KEY   "keys/router.key"
#define ADMIN_SECURE_CA_CERT      "ca.crt"
#define ADMIN_SECURE_CA_KEY       "keys/ca.key"
#define ADMIN_SECURE_TLS_CERT     "keys/tls.crt"
#define ADMIN_SECURE_TLS_KEY      "keys/tls.key"
#define ADMIN_SECURE_PASSWORD     "password"

/* The characters of a word that a shell needs no quotes for. */
#define ADMIN_SHELL_PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+.:/-"

/* Before any process starts. Makes the keys and the authority if they are missing, and always a new
 * certificate for the router, so that it does not expire. */
int admin_secure_make_files(const struct admin_dev *dev);

/*
 * When the nodes serve, and before the router starts, so that no node refuses the router and no client
 * finds it open. Stores the router's key and the password in one change, if the cluster lacks them.
 * A password that a client has changed stays, unless the file `password` is missing.
 */
int admin_secure_admit_router(const struct admin_dev *dev);

/* Whether the router serves. If it does and refuses the files `ca.crt` or `password`, that is printed. */
bool admin_secure_ping(const struct admin_dev *dev, unsigned timeout_ms);

/* Prints the beginning of a shell command with which redis-cli reaches the router. */
void admin_secure_print_client(const struct admin_dev *dev, FILE *out);

#endif /* TORC_ADMIN_DEVCLUSTER_SECURE_H */
