#include "admin/inspect/txn/ask.h"

#include "admin/client/read.h"

const char *admin_txn_ask(struct admin_caller *caller, const struct admin_status *status,
                          uint64_t locks_of, struct admin_txn_answer *answer)
{
    uint32_t node;
    struct wire_envelope envelope;
    Torc__Wire__TxnsRequest txns = TORC__WIRE__TXNS_REQUEST__INIT;
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    Torc__Wire__StatusReply *reply = NULL;
    txns.group = answer->shard;
    txns.locks_of = locks_of;
    request.txns = &txns;
    request.id = answer->shard;
    const struct admin_question question = {
        .address = admin_read_leader(status, status->map, answer->shard, &node),
        .type = WIRE_TYPE_STATUS_REQUEST,
        .body = &request.base,
        .answer_type = WIRE_TYPE_STATUS,
        .timeout_ms = ADMIN_STATUS_TIMEOUT_MS};
    if (question.address == NULL)
        return "it has no leader";
    if (admin_caller_ask(caller, &question, &envelope) == TORC_OK)
        reply = torc__wire__status_reply__unpack(NULL, envelope.body.size, envelope.body.data);
    bool answered = reply != NULL && reply->id == request.id;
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
