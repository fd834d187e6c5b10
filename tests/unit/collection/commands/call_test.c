#include "collection/commands/call.h"

#include "tests/lib/test_body.h"
#include "tests/unit/collection/stored.h"

static struct stored stored;

static void set_up(void)
{
    stored_init(&stored, 64);
}

static void tear_down(void)
{
    stored_fini(&stored);
}

/* `cut` bytes of the words are missing. */
static enum torc_status status_of(const char *text, size_t cut)
{
    struct wire_op op = line_call(text);
    const struct collection_call call = {op.a, base_bytes_of(op.value.data, op.value.size - cut),
                                         .reply_size_max = 40};
    stored.reply.size = 0;
    return collection_call_run(&call, stored_open(&stored, 'a'), &stored.reply);
}

TEST_BODY(call, the_status_tells_the_outcome, set_up, tear_down)
{
    cr_assert_eq(status_of("RPUSH a 1..50:#", 0), TORC_OK);
    cr_assert_str_eq(line_of_reply(base_builder_bytes(&stored.reply)), "i50");
    cr_assert_eq(status_of("LSET a 50 x", 0), TORC_CONDITION);
    cr_assert_eq(status_of("LRANGE a 0 -1", 0), TORC_TOO_LARGE);
    cr_assert_eq(status_of("RPUSH a x y", 1), TORC_MALFORMED);
    cr_assert_eq(status_of("RPUSH a", 0), TORC_MALFORMED);
    cr_assert_eq(status_of("LLEN a x", 0), TORC_MALFORMED);
    cr_assert_eq(status_of("RPOPLPUSH a b", 0), TORC_MALFORMED);
}

TEST_BODY(call, a_fetch_is_read_as_it_was_written, set_up, tear_down)
{
    struct collection_fetch fetch = {.numbers = {NULL, 0}}, read;
    collection_fetch_write(&fetch, &stored.reply);
    cr_assert_eq(stored.reply.size, 0);
    fetch = (struct collection_fetch){base_bytes_text("12345678"),
                                      {7, base_bytes_text("w"), .seed = 9}};
    collection_fetch_write(&fetch, &stored.reply);
    cr_assert(collection_fetch_read(base_builder_bytes(&stored.reply), &read));
    cr_assert(read.trial.id == 7 && read.trial.seed == 9 && read.trial.is_trial);
    cr_assert(base_bytes_equal(read.numbers, fetch.numbers) &&
              base_bytes_equal(read.trial.words, fetch.trial.words));
    for (size_t size = 0; size < stored.reply.size - 1; size++)
        cr_assert(!collection_fetch_read(base_bytes_of(stored.reply.data, size), &read));
}
