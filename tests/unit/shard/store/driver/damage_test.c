#include "shard/store/driver/damage.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

static char scratch[SCRATCH_PATH_SIZE], text[STORE_DAMAGE_TEXT_SIZE];

static void set_up(void)
{
    scratch_make(scratch);
}

static void tear_down(void)
{
    scratch_remove(scratch);
}

/* Later starts read what the first error wrote, until the file is removed. */
TEST_BODY(store_driver, damage_is_remembered, set_up, tear_down)
{
    char path[SCRATCH_PATH_SIZE + 16];
    cr_assert_not(store_damage_read(scratch, text));
    cr_assert(store_damage_note(scratch, "Corruption: in 000012.sst"));
    cr_assert(store_damage_note(scratch, "Corruption: in 000014.sst"));
    cr_assert(store_damage_read(scratch, text));
    cr_assert_not_null(strstr(text, "Z Corruption: in 000012.sst"), "%s", text);
    snprintf(path, sizeof(path), "%s/damaged", scratch);
    cr_assert_eq(unlink(path), 0);
    cr_assert_not(store_damage_read(scratch, text));
}

/* An empty file, written on a full disk, still counts. A long text is cut. Without the directory,
 * nothing can be written. */
TEST_BODY(store_driver, damage_notes_of_any_size, set_up, tear_down)
{
    char text_long[3 * STORE_DAMAGE_TEXT_SIZE], path[SCRATCH_PATH_SIZE + 16];
    scratch_write(scratch, "damaged", "");
    cr_assert(store_damage_read(scratch, text));
    cr_assert_gt(strlen(text), 0);
    snprintf(path, sizeof(path), "%s/damaged", scratch);
    cr_assert_eq(unlink(path), 0);
    memset(text_long, 'x', sizeof(text_long) - 1);
    text_long[sizeof(text_long) - 1] = '\0';
    cr_assert(store_damage_note(scratch, text_long));
    cr_assert(store_damage_read(scratch, text));
    cr_assert_eq(strlen(text), STORE_DAMAGE_TEXT_SIZE - 1);
    snprintf(path, sizeof(path), "%s/none", scratch);
    cr_assert_not(store_damage_note(path, "text"));
}
