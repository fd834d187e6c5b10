#include "admin/data/backup/ledger.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { KEYS = 10 };

static char path[4096];
static json_t *run;
static struct admin_ledger ledger;

static void start(void)
{
    snprintf(path, sizeof(path), "%s/ledger-%d", getenv("TEST_TMPDIR"), getpid());
    run = json_pack("{s:s}", "backup", "monday");
    admin_ledger_init(&ledger, false /* is_dry */);
}

static void finish(void)
{
    admin_ledger_fini(&ledger);
    json_decref(run);
    unlink(path);
}

TestSuite(admin_ledger, .init = start, .fini = finish);

static bool reopen(void)
{
    admin_ledger_fini(&ledger);
    admin_ledger_init(&ledger, false /* is_dry */);
    return admin_ledger_open(&ledger, path, run, KEYS);
}

/* Returns the size of the file. */
static long append(const char *text)
{
    FILE *file = fopen(path, "ae");
    fputs(text, file);
    fseek(file, 0, SEEK_END);
    long size = ftell(file);
    fclose(file);
    return size;
}

/* Keys that were left get another chance, and a line that a kill has cut short does not spoil the next one. */
Test(admin_ledger, a_later_run_skips_only_what_is_done)
{
    static uint8_t longest[UINT16_MAX]; /* Each of its bytes is escaped. */
    cr_assert(reopen());
    for (int fate = 0; fate < ADMIN_FATES; fate++)
        admin_ledger_note(&ledger, 1 + (uint64_t)fate, base_bytes_of(longest, sizeof(longest)),
                          (enum admin_fate)fate);
    cr_assert(admin_ledger_flush(&ledger) && json_array_size(ledger.left) == 2);
    append("{\"outcome\":\"restored\",\"number\":9");
    cr_assert(reopen());
    admin_ledger_note(&ledger, KEYS, base_bytes_text("key"), ADMIN_FATE_RESTORED);
    cr_assert(reopen());
    for (uint64_t number = 1; number <= KEYS; number++)
        cr_assert_eq(admin_numbers_have(&ledger.settled, number), number <= 2 || number == KEYS);
}

/* A mistyped --log must not shorten a file of the operator. */
Test(admin_ledger, another_file_is_refused_and_stays)
{
    static const char *const texts[] = {
        "notes", "notes\nmore", "{\"backup\":\"tuesday\"}\n",
        "{\"backup\":\"monday\"}\n{\"outcome\":\"restored\",\"number\":11}\n"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        unlink(path);
        append(texts[i]);
        cr_assert_not(reopen());
        cr_assert_eq(append(""), (long)strlen(texts[i]));
    }
}
