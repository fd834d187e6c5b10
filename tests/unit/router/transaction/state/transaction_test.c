#include "router/transaction/state/transaction.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/small_router.h"

/* Fails unless the commands become one transaction with these traits and so many claims. */
static void expect(const char *commands, unsigned traits, size_t claim_count)
{
    struct counting counting;
    struct router_config config = small_config();
    struct router *router = router_new(counting_init(&counting), &config, 1);
    small_send(router, small_open(router), commands);
    const struct router_transaction *transaction = router_transactions_of(router)->first;
    cr_assert(transaction != NULL && transaction->next == NULL, "%s", commands);
    cr_assert_eq(transaction->traits, traits, "%s", commands);
    cr_assert_eq(transaction->claim_count, claim_count, "%s", commands);
    router_free(router);
    counting_fini(&counting);
}

/* The traits decide whether nodes can run the transaction by themselves. */
Test(transaction, has_the_traits_and_keys_of_its_commands)
{
    expect("MSET a 1 b 2 a 3\r\n", ROUTER_WRITES, 2);
    expect("MGET a b\r\n", ROUTER_RETURNS_VALUES, 2);
    expect("MSETNX a 1\r\n", ROUTER_WRITES | ROUTER_IS_CONDITIONAL, 1);
    expect("MULTI\r\nMSETNX a 1\r\nEXEC\r\n", ROUTER_WRITES | ROUTER_COMPUTES, 1);
    expect("MULTI\r\nINCR a\r\nPING\r\nGET b\r\nEXEC\r\n", ROUTER_WRITES | ROUTER_RETURNS_VALUES,
           2);
    expect("EVAL_RO \"return 1\" 1 a\r\n", ROUTER_COMPUTES, 1);
    expect("DEL a b c d e f g\r\n", ROUTER_WRITES, 7);
}
