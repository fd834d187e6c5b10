#include "admin/client/births.h"

#include <inttypes.h>

#include "admin/cli/text.h"
#include "admin/client/messages.h"

struct admin_text admin_birth_text(uint64_t made_ms, uint64_t birth)
{
    return admin_text("made %s, birth %016" PRIx64, admin_date(made_ms, "at an unknown time").text,
                      birth);
}

struct admin_origin admin_origin_ask(struct admin_caller *caller, const char *address,
                                     unsigned timeout_ms, struct cluster_addresses *known)
{
    const Torc__Wire__MapReply *reply;
    struct admin_origin origin = {
        .status = admin_caller_ask_map(caller, address, ADMIN_WITHOUT_MAP, timeout_ms, &reply)};
    if (origin.status != TORC_OK)
        return origin;
    origin = (struct admin_origin){
        TORC_OK, {reply->made_ms, reply->first_entry_hash}, reply->version, reply->heard_node};
    if (known != NULL)
        cluster_addresses_merge(known, reply->addresses, reply->n_addresses, NULL /* any node */);
    return origin;
}
