/*
 * admin/install/init/survey -- checks the nodes before `init` sends any of them a map: does each node answer,
 * and do its number and storage id match the ones given? A node without a number fits any.
 *
 * If some nodes accepted a map and others refused it, another map could not correct that. So this
 * finds all flaws first, and reports them together.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_SURVEY_H
#define TORC_ADMIN_INSTALL_INIT_SURVEY_H

#include <stddef.h>
#include <stdint.h>

#include "admin/install/init/map.h"
#include "lib/base/builder.h"
#include "lib/base/status.h"

struct admin_survey_answer { /* The answer of one node of the spec. */
    enum torc_status status; /* TORC_OK: the other fields are set. */
    const char *failure;     /* From admin_caller_failure. NULL: the status says all. */
    struct wire_id cluster, storage;
    uint32_t node; /* 0: it has no number yet. */
    char host[CLUSTER_HOST_SIZE], zone[CLUSTER_ZONE_SIZE];
    bool initialised;        /* The node has a map. */
    uint64_t made_ms, birth; /* Birth of its cluster. 0: unknown. */
    uint64_t uptime_ms;
    uint32_t level_max; /* The highest feature level that the node supports. */
    uint32_t level;     /* The level that its data is marked with. */
    /* If the node has no map: a node with a map that sends messages to it. 0: none. */
    uint32_t heard_node;
};

enum admin_survey_verdict {
    /* All nodes are as given. If some have a map already, `init` still has to ask them whether it
     * is the same one. */
    ADMIN_SURVEY_FITS,
    /* Some nodes do not answer, and all others are as given. Asking again may help. */
    ADMIN_SURVEY_SILENT,
    /* All nodes are as given, but some have only just started. If such a node has lost its data,
     * the other nodes of its cluster may not have reached it yet. Ask again. */
    ADMIN_SURVEY_YOUNG,
    ADMIN_SURVEY_FLAWED, /* Something that was given is wrong. */
};

/* Asks every node of the spec once. */
void admin_survey_ask(const struct admin_map_spec *spec, struct admin_survey_answer *ret_answers);
/* Compares the answers with the spec. Unless all nodes are as given, `reason` names every node
 * that is not, with what was given and what was found. */
enum admin_survey_verdict admin_survey_judge(const struct admin_map_spec *spec,
                                             const struct admin_survey_answer *answers,
                                             struct base_builder *reason);

/* Returns the highest feature level that all nodes and this program support. */
uint32_t admin_survey_level(const struct admin_map_spec *spec,
                            const struct admin_survey_answer *answers);

/* Returns true, and says so in `reason`, if a node that has answered cannot serve, because its program or
 * its cluster is below TORC_LEVEL_SERVED. */
bool admin_survey_has_old_node(const struct admin_map_spec *spec,
                               const struct admin_survey_answer *answers,
                               struct base_builder *reason);

/* Returns when the cluster was made, as a node with its map says, or `now_ms` if no node has a
 * map. */
uint64_t admin_survey_made_ms(const struct admin_map_spec *spec,
                              const struct admin_survey_answer *answers, uint64_t now_ms);

#endif /* TORC_ADMIN_INSTALL_INIT_SURVEY_H */
