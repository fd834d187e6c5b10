#include "admin/client/births.h"

#include <inttypes.h>

#include "admin/cli/text.h"
#include "admin/client/call.h"

struct admin_text admin_birth_text(uint64_t made_ms, uint64_t birth)
{
    return admin_text("made %s, birth %016" PRIx64, admin_date(made_ms, "at an unknown time").text,
                      birth);
}

struct admin_birth admin_birth_ask(struct admin_caller *caller, const char *address,
                                   unsigned timeout_ms)
{
    struct admin_birth birth = {0};
    Torc__Wire__MapReply *reply;
    if (admin_caller_ask_map(caller, address, ADMIN_WITHOUT_MAP, timeout_ms, &reply) != TORC_OK)
        return birth;
    birth = (struct admin_birth){.made_ms = reply->made_ms, .hash = reply->first_entry_hash};
    torc__wire__map_reply__free_unpacked(reply, NULL);
    return birth;
}
