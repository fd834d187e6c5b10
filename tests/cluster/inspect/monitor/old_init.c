/*
 * old_init CLUSTER ADDRESS STORAGE ADDRESS STORAGE ADDRESS STORAGE -- makes nodes 1 to 3 a cluster with two
 * shards, as the last `torc-admin init` did whose shards kept no sums of their rows.
 */
#include <stdio.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/call.h"
#include "admin/client/target.h"
#include "admin/install/init/map.h"
#include "lib/base/assert.h"

enum { NODES = 3, ANSWER_MS = 30000, PAUSE_MS = 50 };

/* TORC_BUSY: the node is not ready yet. */
static enum torc_status map_send(struct admin_caller *caller, const char *address,
                                 const Torc__Wire__Init *init)
{
    struct wire_envelope answer;
    const struct admin_question question = {.address = address,
                                            .type = WIRE_TYPE_INIT,
                                            .body = &init->base,
                                            .answer_type = WIRE_TYPE_RESULT,
                                            .timeout_ms = ANSWER_MS};
    enum torc_status status = admin_caller_ask(caller, &question, &answer);
    TORC_ASSERT(status == TORC_OK);
    Torc__Wire__Result *result =
        torc__wire__result__unpack(NULL, answer.body.size, answer.body.data);
    status = (enum torc_status)result->status;
    torc__wire__result__free_unpacked(result, NULL);
    TORC_ASSERT(status == TORC_OK || status == TORC_BUSY);
    return status;
}

int main(int argc, char **argv)
{
    static struct admin_map_spec spec = {.node_count = NODES,
                                         .shard_count = 2,
                                         .replica_count = NODES,
                                         .vnode_count = 2,
                                         .feature_level = CLUSTER_LEVEL_GUARDS - 1,
                                         .just_formatted = true};
    TORC_ASSERT(argc == 2 + 2 * NODES);
    bool is_read = admin_id_read(argv[1], strlen(argv[1]), &spec.cluster);
    for (uint32_t i = 0; i < NODES; i++) {
        const char *address = argv[2 + 2 * i], *storage = argv[3 + 2 * i];
        spec.nodes[i].id = i + 1;
        snprintf(spec.nodes[i].address, sizeof(spec.nodes[i].address), "%s", address);
        is_read &= admin_id_read(storage, strlen(storage), &spec.nodes[i].storage);
    }
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    const char *flaw = admin_map_make(&spec, &init.map);
    TORC_ASSERT(is_read && flaw == NULL);
    struct admin_caller *caller = admin_caller_new(&spec.cluster);
    for (uint32_t i = 0; i < NODES; i++) {
        while (map_send(caller, spec.nodes[i].address, &init) == TORC_BUSY)
            admin_wait_delay(PAUSE_MS);
    }
    admin_caller_free(caller);
    admin_map_free(init.map);
    return 0;
}
