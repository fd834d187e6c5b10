#include "shard/store/driver/note.h"

#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

static char dir[SCRATCH_PATH_SIZE];
static const struct store_note note = {"note", 1}, other = {"note", 2};

static void set_up(void)
{
    scratch_make(dir);
}

static void tear_down(void)
{
    scratch_remove(dir);
}

TEST_BODY(store_note, only_an_existing_file_is_overwritten, set_up, tear_down)
{
    static const char *const texts[] = {"a longer text", "short", "other", ""};
    struct base_bytes contents;
    cr_assert_not(store_note_overwrite(dir, &note, base_bytes_text("early")));
    cr_assert(store_note_write(dir, &note, base_bytes_text("first")));
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        cr_assert(store_note_overwrite(dir, &note, base_bytes_text(texts[i])));
        cr_assert_eq(store_note_read(dir, &note, &contents), TORC_OK);
        cr_assert(base_bytes_equal(contents, base_bytes_text(texts[i])));
        store_note_free(contents);
    }
}

TEST_BODY(store_note, only_the_last_whole_contents_are_read, set_up, tear_down)
{
    struct base_bytes contents;
    cr_assert_eq(store_note_read(dir, &note, &contents), TORC_NOT_FOUND);
    cr_assert(store_note_write(dir, &note, base_bytes_text("the first")));
    cr_assert(store_note_write(dir, &note, base_bytes_text("second")));
    cr_assert_eq(store_note_read(dir, &note, &contents), TORC_OK);
    cr_assert(base_bytes_equal(contents, base_bytes_text("second")));
    store_note_free(contents);
    cr_assert_eq(store_note_read(dir, &other, &contents), TORC_DAMAGED);
    scratch_write(dir, "note", "");
    cr_assert_eq(store_note_read(dir, &note, &contents), TORC_DAMAGED);
    cr_assert(store_note_remove(dir, "note") && store_note_remove(dir, "note"));
    cr_assert_eq(store_note_read(dir, &note, &contents), TORC_NOT_FOUND);
}
