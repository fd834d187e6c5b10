#include "lib/collection/producers.h"

#include <stdio.h>
#include <string.h>

#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/stored.h"

static struct stored stored;

#define EXPECT(line, reply) cr_assert_str_eq(stored_run(&stored, line), reply)

static void set_up(void)
{
    stored_init(&stored, 256);
    stored.config.now_ms = 1000000;
}

static void tear_down(void)
{
    stored_check(&stored);
    stored_fini(&stored);
}

static const char *message_send(unsigned producer, unsigned message)
{
    char text[LINE_SIZE_MAX];
    snprintf(text, sizeof(text), "XADD h IDMP p%u m%u * f v", producer, message);
    return stored_run(&stored, text);
}

static uint64_t record_count(void)
{
    uint64_t count = collection_tree_count(collection_second_tree(stored_open(&stored, 'h')));
    stored_close(&stored, false /* keeps */);
    return count;
}

TEST_BODY(producers, a_repeated_message_adds_and_trims_nothing, set_up, tear_down)
{
    EXPECT("XADD h IDMP p i * f v", "1000000-0");
    EXPECT("XADD h MAXLEN 0 IDMP p i * f other", "1000000-0");
    EXPECT("XADD h IDMP q i * f v", "1000000-1");
    EXPECT("XADD h IDMPAUTO p * a 1 b 2", "1000000-2");
    EXPECT("XADD h IDMPAUTO p * b 2 a 1", "1000000-2");
    EXPECT("XADD h IDMPAUTO p * a 2 b 1", "1000000-3");
    EXPECT("XADD h IDMPAUTO p * a 1 b 2 c 3 c 3", "1000000-4");
    EXPECT("XIDMPRECORD h p j 1000000-1", "+OK");
    EXPECT("XADD h IDMP p j * f v", "1000000-1");
    cr_assert_eq(stored_run(&stored, "XIDMPRECORD h p j 1000000-2")[0], '-');
    cr_assert_eq(stored_run(&stored, "XADD h IDMP p x*65537 * f v")[0], '-');
    EXPECT("XLEN h", "i5");
    EXPECT("XCFGSET h IDMP-DURATION 100", "+OK");
    cr_assert_not_null(strstr(stored_run(&stored, "XINFO_STREAM h"),
                              "pids-tracked i2 iids-tracked i6 iids-added i6 iids-duplicates i3"));
    EXPECT("XCFGSET h IDMP-DURATION 99", "+OK");
    EXPECT("XADD h IDMP p i * f v", "1000000-5");
}

enum { PRODUCERS = 6, MESSAGES = 12, KEPT = 5 };

struct sent {
    char id[32];
    uint64_t at_ms, serial;
};

/* A message is known for a second, while fewer than KEPT later ones of its producer have come. */
static bool is_known(const struct sent sent[MESSAGES], unsigned message)
{
    unsigned later = 0;
    for (unsigned i = 0; i < MESSAGES; i++)
        later += sent[i].serial > sent[message].serial;
    return later < KEPT && sent[message].at_ms + 1000 > stored.config.now_ms;
}

TEST_BODY(producers, messages_are_known_as_in_a_model, set_up, tear_down)
{
    static struct sent all[PRODUCERS][MESSAGES];
    struct base_prng prng = base_prng_seeded(1);
    char text[64];
    stored_run(&stored, "XADD h * f v");
    EXPECT("XCFGSET h IDMP-MAXSIZE 5 IDMP-DURATION 1", "+OK");
    for (uint64_t serial = 1; serial < 4000; serial++) {
        unsigned producer =
            (unsigned)base_prng_range(&prng, 0, base_prng_range(&prng, 0, PRODUCERS - 1));
        unsigned message = (unsigned)base_prng_range(&prng, 0, MESSAGES - 1), count = 0;
        struct sent *sent = &all[producer][message];
        stored.config.now_ms += 50 * base_prng_range(&prng, 0, serial % 100 == 0 ? 25 : 1);
        const char *id = message_send(producer, message);
        cr_assert_eq(strcmp(id, sent->id) == 0, is_known(all[producer], message), "step %d",
                     (int)serial);
        if (strcmp(id, sent->id) != 0) {
            *sent = (struct sent){.at_ms = stored.config.now_ms, .serial = serial};
            snprintf(sent->id, sizeof(sent->id), "%s", id);
        }
        for (unsigned i = 0; i < PRODUCERS * MESSAGES; i++)
            count += is_known(all[i / MESSAGES], i % MESSAGES);
        snprintf(text, sizeof(text), "iids-tracked i%u ", count);
        cr_assert_not_null(strstr(stored_run(&stored, "XINFO_STREAM h"), text), "step %d",
                           (int)serial);
    }
}

/* Each message has a producer of its own, with four records. A thousand of them are live. */
TEST_BODY(producers, old_producers_do_not_pile_up, set_up, tear_down)
{
    for (unsigned i = 0; i < 5000; i++) {
        stored.config.now_ms += 100;
        message_send(i, 0);
        cr_assert_lt(stored.gets, 80);
    }
    cr_assert_eq(record_count(), 2 + 4 * 1000);
    stored.config.now_ms += 100000;
    stored_run(&stored, "XADD h * f v");
    cr_assert_lt(stored.gets, 20);
    cr_assert_eq(record_count(), 2);
}

static enum collection_command_id call_of(const char *text)
{
    struct line line = line_read(text);
    return collection_stream_call(line.id, line.args, line.count);
}

Test(producers, shards_get_only_the_options_of_their_number)
{
    cr_assert_eq(call_of("XADD h NOMKSTREAM MAXLEN ~ 5 LIMIT 1 * IDMP ACKED"), COLLECTION_XADD);
    cr_assert_eq(call_of("XADD h MINID 5 IDMP ACKED DELREF * f v"), COLLECTION_XADD_IDMP);
    cr_assert_eq(call_of("XADD h keepref * f v"), COLLECTION_XADD_IDMP);
    cr_assert_eq(call_of("XADD h IDMPAUTO p acked * f v"), COLLECTION_NO_COMMAND);
    cr_assert_eq(call_of("XTRIM h MAXLEN = 5"), COLLECTION_XTRIM);
    cr_assert_eq(call_of("XTRIM h MAXLEN 5 KEEPREF"), COLLECTION_NO_COMMAND);
}
