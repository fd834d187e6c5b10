#include "admin/inspect/txn/table.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "admin/client/txns.h"
#include "lib/base/key.h"
#include "lib/wire/torc.pb-c.h"

/* A new leader of shard 1 knows only the attempt of a commit. Shard 2 still has its lock, for which
 * another transaction waits. */
Test(txn_table, joins_the_answers_of_shards)
{
    uint32_t groups[] = {1, 2};
    Torc__Wire__TxnLock lock = {.key = {3, (uint8_t *)"k\n\xff"}, .key_size = 200, .exclusive = 1};
    Torc__Wire__TxnStatus commit = {.attempt = 7,
                                    .coordinator = 1,
                                    .state = "committed",
                                    .n_groups = 2,
                                    .groups = groups,
                                    .n_awaited = 1,
                                    .awaited = groups + 1};
    Torc__Wire__TxnStatus holder = {
        .id = 0xb, .attempt = 7, .state = "prepared", .age_ms = 1500, .holds = 1, .lock_count = 1};
    Torc__Wire__TxnStatus waiter = {
        .id = 0xa, .attempt = 8, .state = "waiting", .blocker = 0xb, .blocked = &lock};
    Torc__Wire__TxnStatus *coordinated[] = {&commit}, *parts[] = {&waiter, &holder};
    Torc__Wire__Txns first = {.n_coordinated = 1, .coordinated = coordinated};
    Torc__Wire__Txns second = {.n_parts = 2, .parts = parts};
    json_t *txns =
        admin_txn_join((struct admin_txn_answer[]){{1, .txns = &first}, {2, .txns = &second}}, 2);
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    cr_assert_eq(json_array_size(txns), 2);
    admin_txn_print_list(txns, out);
    admin_txn_print(json_array_get(txns, 0), out);
    admin_txn_print(json_array_get(txns, 1), out);
    fclose(out);
    cr_assert(strstr(text, "waits for\n000000000000000b  1.5 s  committed"), "%s", text);
    cr_assert(strstr(text, "blocks        000000000000000a\n"), "%s", text);
    cr_assert(strstr(text, "waits for 000000000000000b, to write \"k\\x0a\\xff\"...\n"), "%s",
              text);
    free(text);
    json_decref(txns);
}

/* The errors of its waiting writers send the operator here. */
Test(txn_table, shows_a_locked_pattern_as_its_glob)
{
    uint8_t room[BASE_KEY_PATTERN_SIZE_MAX];
    size_t size =
        base_key_pattern_write(room, 0, (struct base_pattern){0, base_bytes_text("a:*")}).size;
    Torc__Wire__TxnLock lock = {.key = {size, room}, .key_size = (uint32_t)size}, *locks = &lock;
    Torc__Wire__TxnStatus stage = {
        .id = 0xb, .state = "staging", .holds = 1, .lock_count = 1, .n_locks = 1, .locks = &locks};
    Torc__Wire__Txns answer = {.n_parts = 1, .parts = (Torc__Wire__TxnStatus *[]){&stage}};
    json_t *txns = admin_txn_join(&(struct admin_txn_answer){1, .txns = &answer}, 1);
    char *text;
    FILE *out = open_memstream(&text, &size);
    admin_txn_print(json_array_get(txns, 0), out);
    fclose(out);
    cr_assert(strstr(text, "list \"a:*\"\n"), "%s", text);
    free(text);
    json_decref(txns);
}
