/*
 * Moves money between accounts, unless that would overdraw one. The accounts may be in any shards.
 * torc_transact repeats the decision if another program changes a balance meanwhile.
 */
#include <stdbool.h>

#include "example.h"

struct transfer {
    const char *from, *to;
    long long amount;
    bool covered;
};

static long long balance(const struct torc_reply *read, size_t index)
{
    struct torc_bytes value = torc_reply_result(read, index)->bytes;
    char text[32] = "0";
    if (value.size > 0)
        snprintf(text, sizeof(text), "%.*s", (int)value.size, (const char *)value.data);
    return strtoll(text, NULL, 10);
}

static void decide(void *context, const struct torc_reply *read, struct torc_request *writes)
{
    struct transfer *transfer = context;
    transfer->covered = balance(read, 0) >= transfer->amount;
    if (!transfer->covered)
        return;
    torc_request_add(writes, torc_text(transfer->from), -transfer->amount);
    torc_request_add(writes, torc_text(transfer->to), transfer->amount);
}

static void move_money(struct torc *torc, struct transfer transfer)
{
    struct torc_request *reads = torc_request_new();
    torc_request_get(reads, torc_text(transfer.from));
    torc_request_get(reads, torc_text(transfer.to));
    struct torc_reply *reply = torc_transact(torc, reads, decide, &transfer, 0 /* tries */, NULL);
    example_happened("transfer", reply);
    printf("%lld to %s: %s\n", transfer.amount, transfer.to,
           transfer.covered ? "moved" : "not covered");
    torc_reply_free(reply);
    torc_request_free(reads);
}

int main(int argc, char **argv)
{
    struct torc *torc = example_open(argc, argv, TORC_COMPLETE_ON_THREAD);
    struct torc_reply *reply = torc_put(torc, torc_text("checking"), torc_text("100"), NULL, NULL);
    example_happened("deposit", reply);
    torc_reply_free(reply);
    move_money(torc, (struct transfer){.from = "checking", .to = "savings", .amount = 70});
    move_money(torc, (struct transfer){.from = "checking", .to = "rent", .amount = 70});
    torc_close(torc);
    return 0;
}
