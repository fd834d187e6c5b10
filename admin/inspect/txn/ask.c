#include "admin/inspect/txn/ask.h"

const char *admin_txn_ask(struct admin_caller *caller, const struct admin_status *status,
                          uint64_t locks_of, struct admin_txn_answer *answer)
{
    Torc__Wire__TxnsRequest txns = TORC__WIRE__TXNS_REQUEST__INIT;
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    Torc__Wire__StatusReply *reply = NULL;
    txns.group = answer->shard;
    txns.locks_of = locks_of;
    request.txns = &txns;
    request.id = answer->shard;
    const char *address = admin_status_leader(status, answer->shard).address;
    if (address == NULL)
        return "it has no leader";
    bool answered = admin_caller_ask_status(caller, address, 0 /* node */, &request,
                                            ADMIN_STATUS_TIMEOUT_MS, NULL, &reply) == TORC_OK &&
                    reply->id == request.id;
    if (answered) {
        answer->txns = reply->txns;
        reply->txns = NULL;
    }
    torc__wire__status_reply__free_unpacked(reply, NULL);
    if (!answered)
        return "its leader does not answer";
    if (answer->txns == NULL)
        return "its leader has just changed";
    return answer->txns->more ? "it has more than one answer holds" : NULL;
}
