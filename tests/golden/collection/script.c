/*
 * Applies the commands of a script (tests/unit/lib/collection/lines.h) to two state machines: one with the
 * pages of a real cluster, and one whose small pages make high trees. Prints the script, and below each
 * command a hash of each machine's rows, and the reply.
 *
 *   free           frees all garbage
 *   sleep          lets a second pass
 *   often LINE     applies the command 150 times
 *   apart LINE     runs any command outside the machine, as a router does
 *   store          gives the machine the key "a" that such commands have made
 */
#include <stdio.h>
#include <string.h>

#include "lib/base/hash.h"
#include "lib/collection/bundle.h"
#include "tests/unit/lib/collection/on_machine.h"
#include "tests/unit/lib/collection/stored.h"

enum { SHOWN_MAX = 80, OFTEN = 150 };

/* Covers pages, keys and the expiry index, and the whole reply. */
static unsigned rows_hash(const struct fixture *fixture, const char *reply)
{
    struct store_iterator *iterator =
        store_kv_iterate(fixture->kv, NULL, base_bytes_text("c"), base_bytes_text("f"));
    uint64_t hash = base_hash(base_bytes_text(reply));
    struct base_bytes key, value;
    while (store_iterator_next(iterator, &key, &value) == TORC_OK)
        hash = base_hash_seeded(value, base_hash_seeded(key, hash));
    store_iterator_free(iterator);
    return (uint32_t)hash;
}

static void store(struct fixture *fixture, const struct stored_key *key)
{
    struct base_builder value = base_builder_empty(fixture->allocator);
    collection_bundle_begin(&value, base_builder_bytes(&key->head), base_bytes_of(NULL, 0));
    for (size_t number = 1; number < key->capacity; number++) {
        if (key->pages[number].bytes.size > 0)
            collection_bundle_add(&value, number, base_builder_bytes(&key->pages[number].bytes));
    }
    fixture_do_op(fixture, (struct wire_op){.type = WIRE_OP_STORE,
                                            .key = base_bytes_text("a"),
                                            .value = base_builder_bytes(&value)});
    base_builder_fini(&value);
}

/* NOLINTNEXTLINE(misc-no-recursion): each call takes a word off the line. */
static const char *line_play(struct fixture *fixture, struct stored *apart, const char *line)
{
    bool is_often = strncmp(line, "often ", 6) == 0, is_apart = strncmp(line, "apart ", 6) == 0;
    const char *reply = "done";
    if (is_often) {
        for (int i = 0; i < OFTEN; i++)
            reply = line_play(fixture, apart, line + 6);
        return reply;
    }
    if (strcmp(line, "free") == 0)
        (void)on_machine_free_garbage(fixture);
    else if (strcmp(line, "sleep") == 0)
        fixture_sleep(fixture, 1000);
    else if (strcmp(line, "store") == 0)
        store(fixture, &apart->keys[0]);
    else
        reply = is_apart ? stored_run(apart, line + 6) : on_machine_call(fixture, line);
    return reply;
}

int main(int argc, char **argv)
{
    static struct fixture real, small;
    static struct stored real_apart, small_apart;
    char line[LINE_SIZE_MAX];
    FILE *file = argc == 2 ? fopen(argv[1], "r") : NULL;
    if (file == NULL) {
        fprintf(stderr, "usage: script FILE\n");
        return 2;
    }
    on_machine_init(&real, COLLECTION_PAGE_SIZE);
    on_machine_init(&small, 128);
    stored_init(&real_apart, COLLECTION_PAGE_SIZE);
    stored_init(&small_apart, 128);
    while (fgets(line, sizeof(line), file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] != ' ')
            puts(line);
        if (line[0] == ' ' || line[0] == '#' || line[0] == '\0')
            continue;
        printf("  %08x", rows_hash(&small, line_play(&small, &small_apart, line)));
        const char *reply = line_play(&real, &real_apart, line);
        int shown = (int)strnlen(reply, SHOWN_MAX);
        while (reply[shown - 1] == ' ')
            shown--;
        printf(" %08x %.*s\n", rows_hash(&real, reply), shown, reply);
    }
    stored_fini(&real_apart);
    stored_fini(&small_apart);
    fixture_fini(&real);
    fixture_fini(&small);
    return fclose(file) != 0;
}
