/*
 * admin/client/first_map -- gives a node the first map of its cluster, or has it give that map up.
 */
#ifndef TORC_ADMIN_CLIENT_FIRST_MAP_H
#define TORC_ADMIN_CLIENT_FIRST_MAP_H

#include "admin/cli/text.h"
#include "admin/client/call.h"
#include "admin/client/map.h"
#include "lib/base/builder.h"

/* A *first map* below is the encoded body of the message INIT: the map, and when it was made. */

void admin_first_map_encode(const struct cluster_map *map, uint64_t made_ms,
                            struct base_builder *out);
/* Returns NULL if the bytes have no valid map. */
struct cluster_map *admin_first_map_decode(struct base_bytes first);
/* Returns the map as `init` sends it. Free it with torc__wire__map__free_unpacked. */
Torc__Wire__Map *admin_map_message(const struct cluster_map *map);

/* Returns NULL if the node accepts the map. Otherwise returns the reason, which is valid until the next question, and
 * sets *ret_final if another try cannot help. */
const char *admin_first_map_send(struct admin_caller *caller, const char *address,
                                 struct base_bytes first, bool *ret_final);

/* ---- Renewal in lib/wire/torc.proto explains these. The values of both enums travel in it. ---- */

enum admin_renewal_step {
    ADMIN_RENEWAL_ASK,
    ADMIN_RENEWAL_RETIRE,
    ADMIN_RENEWAL_RESET,
    ADMIN_RENEWAL_RESUME
};
enum admin_renewal_state { ADMIN_RENEWAL_MAPLESS, ADMIN_RENEWAL_IN_CLUSTER, ADMIN_RENEWAL_RETIRED };

struct admin_renewal_question {
    enum admin_renewal_step step;
    uint64_t token, birth;
    bool wants_map;
};

struct admin_renewal_answer {
    enum torc_status status; /* Status of the call. TORC_OK: the node has set the other fields. */
    uint32_t node;
    struct wire_id storage;
    enum torc_status finding; /* TORC_OK: no client ever wrote to the node's groups. */
    struct admin_text why;
    uint32_t group;
    enum admin_renewal_state state;
    uint64_t token, birth, made_ms;
    struct cluster_map *map; /* NULL unless the question asked for it. */
};

struct admin_renewal_answer admin_renewal_ask(struct admin_caller *caller, const char *address,
                                              struct admin_renewal_question question);

#endif /* TORC_ADMIN_CLIENT_FIRST_MAP_H */
