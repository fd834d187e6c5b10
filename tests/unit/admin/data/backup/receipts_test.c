#include "admin/data/backup/receipts.h"

#include <criterion/criterion.h>

#include "router/transaction/state/receipt_rows.h"

/* A receipt counts once, however many parts it has. Its index and a client's key of the same name do not count. */
Test(admin_receipts, only_the_first_part_begins_a_receipt)
{
    static const char content[] = "l\x03\x05\0\0\0queue\x03\0\0\0job";
    uint8_t at[ROUTER_RECEIPT_KEY_SIZE];
    struct admin_record record = {.key = router_receipt_part_key(at, 63, 7, 0),
                                  .value = base_bytes_of(content, sizeof(content) - 1)};
    struct admin_receipts receipts = {0};
    struct base_key key;
    cr_assert_not(admin_receipts_report(&receipts));
    cr_assert(admin_receipt_read(&record, &key));
    admin_receipts_add(&receipts, key);
    cr_assert_str_eq(receipts.example.text, "\"queue\" in database 3");
    cr_assert(admin_receipts_report(&receipts));

    record.key = base_key_read(record.key).name;
    cr_assert_not(admin_receipt_read(&record, &key));
    record.key = router_receipt_part_key(at, 63, 7, 10);
    cr_assert_not(admin_receipt_read(&record, &key));
    record.key = router_receipt_index_key(at, 0);
    cr_assert_not(admin_receipt_read(&record, &key));
}
