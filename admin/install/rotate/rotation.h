/*
 * admin/install/rotate/rotation -- what the rotations of keys and of clients' secrets share. A rotation is a list of
 * steps. Each run of the command checks that the cluster has followed the last step, and takes the next one.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_INSTALL_ROTATE_ROTATION_H
#define TORC_ADMIN_INSTALL_ROTATE_ROTATION_H

#include "admin/client/routers.h"
#include "admin/install/rotate/folder.h"
#include "admin/configure/user/users.h"
#include "ring/cluster/map.h"

enum { ADMIN_ROTATE_WAITS = 3 }; /* The exit status if the next step is not safe yet. */

struct admin_rotate { /* It is large: keep it in static memory. */
    struct admin_rotate_folder folder;
    struct admin_texts without; /* Nodes, hosts and access keys that the checks leave out. */
    bool finishes;
    FILE *out; /* For people. */

    /* The cluster, as of the last check. */
    struct admin_users users; /* With the target and the access record. */
    struct admin_status status;
    struct admin_routers routers;
    struct cluster_map map;
    json_t *obstacles; /* Texts. */
};

struct admin_rotate_step {
    const char *what; /* Follows "Step 2 of 4: ". */
    /* Calls admin_rotate_wait_for for all that makes the step unsafe now. NULL: nothing can. */
    int (*check)(struct admin_rotate *rotation);
    /* A run may be killed anywhere in this function, and the next run calls it again. */
    int (*take)(struct admin_rotate *rotation);
    /* Prints what the operator does after the step. */
    void (*advise)(const struct admin_rotate *rotation);
    /* Not NULL: no program can prove that the step is safe, so it needs --finish. A run without that calls this. */
    void (*show)(const struct admin_rotate *rotation);
    bool asks; /* `take` passes a gate of admin/cli/frame.h before it changes anything. */
};

struct admin_rotate_kind {
    const char *name; /* "keys" */
    const struct admin_rotate_step *steps;
    unsigned step_count;
};
extern const struct admin_rotate_kind admin_rotate_of_keys, admin_rotate_of_clients;

/* Asks the cluster again, and empties the obstacles. */
int admin_rotate_look(struct admin_rotate *rotation);
void admin_rotate_close(struct admin_rotate *rotation);

/* Adds an obstacle, unless it is known. */
void admin_rotate_wait_for(struct admin_rotate *rotation, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Whether the checks are about this node or router: it can still serve, and --without does not name it. */
bool admin_rotate_has_node(const struct admin_rotate *rotation,
                           const struct cluster_map_node *node);
bool admin_rotate_has_router(const struct admin_rotate *rotation,
                             const struct admin_router *router);
/* Waits for the list of routers to be complete. */
void admin_rotate_need_routers(struct admin_rotate *rotation);

/* Prints the commands that install the invite on all hosts, and that restart them if `restarts`. */
void admin_rotate_print_install(const struct admin_rotate *rotation, bool restarts);

#endif /* TORC_ADMIN_INSTALL_ROTATE_ROTATION_H */
