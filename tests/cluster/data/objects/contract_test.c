/*
 * Checks that a store keeps the promises of admin/data/objects/objects.h. Without an argument the test takes memory and a
 * directory. Otherwise it takes that location, which must be empty.
 */
#include <stdio.h>
#include <stdlib.h>

#include "admin/data/objects/open.h"
#include "admin/data/objects/s3.h"
#include "lib/base/prng.h"
#include "lib/base/thread.h"
#include "tests/lib/memory_objects.h"
#include "tests/lib/scratch.h"

enum { WRITERS = 4, ROUNDS = 15 };

static int round_count = ROUNDS;
static struct admin_objects *store;
static struct base_builder seen;

static void check(bool holds, int line)
{
    if (holds)
        return;
    fprintf(stderr, "line %d fails for %s; last failure: %s\n", line, store->location,
            store->failure.text);
    exit(1);
}

#define CHECK(condition) check(condition, __LINE__)
#define OK(call)         check((call) == ADMIN_OBJECTS_OK, __LINE__)

static bool has(const char *name, const char *text)
{
    return admin_objects_get(store, name, &seen) == ADMIN_OBJECTS_OK &&
           base_bytes_equal(base_builder_bytes(&seen), base_bytes_text(text));
}

static bool note(void *context, const char *name, uint64_t size)
{
    base_builder_format(context, "%s=%d,", name, (int)size);
    return true;
}

static bool lists(struct admin_objects_query query, const char *expected)
{
    seen.size = 0;
    OK(admin_objects_list(store, query, note, &seen));
    if (base_bytes_equal(base_builder_bytes(&seen), base_bytes_text(expected)))
        return true;
    fprintf(stderr, "prefix %s, after %s, folders %d, at most %u: listed %.*s instead of %s\n",
            query.prefix, query.after, query.folders, query.count_max, (int)seen.size, seen.data,
            expected);
    return false;
}

#define LISTS(expected, ...) CHECK(lists((struct admin_objects_query){__VA_ARGS__}, expected))

static bool delete_one(void *context, const char *name, uint64_t size)
{
    (void)context, (void)size;
    OK(admin_objects_delete(store, name));
    return true;
}

static void a_list_may_delete_what_it_shows(void)
{
    OK(admin_objects_list(store, (struct admin_objects_query){0}, delete_one, NULL));
    LISTS("", .prefix = NULL);
}

static void objects_come_back(void)
{
    CHECK(admin_objects_get(store, "a/b/c", &seen) == ADMIN_OBJECTS_NOT_FOUND);
    CHECK(strstr(store->failure.text, "/a/b/c is missing") != NULL);
    OK(admin_objects_put_new(store, "a/b/c", base_bytes_text("one")));
    CHECK(admin_objects_put_new(store, "a/b/c", base_bytes_text("two")) == ADMIN_OBJECTS_EXISTS);
    CHECK(admin_objects_put_new(store, "a/b/c", base_bytes_text("one")) == ADMIN_OBJECTS_EXISTS);
    CHECK(has("a/b/c", "one"));
    OK(admin_objects_put(store, "a/b/c", base_bytes_text("three")));
    CHECK(has("a/b/c", "three"));
    OK(admin_objects_get_front(store, "a/b/c", 2, &seen));
    CHECK(base_bytes_equal(base_builder_bytes(&seen), base_bytes_text("th")));
    OK(admin_objects_get_front(store, "a/b/c", 100, &seen));
    CHECK(seen.size == 5);
    OK(admin_objects_put(store, "empty", base_bytes_of(NULL, 0)));
    OK(admin_objects_get_front(store, "empty", 100, &seen));
    CHECK(seen.size == 0 && has("empty", ""));
    OK(admin_objects_delete(store, "a/b/c"));
    OK(admin_objects_delete(store, "a/b/c"));
    CHECK(admin_objects_get_front(store, "a/b/c", 1, &seen) == ADMIN_OBJECTS_NOT_FOUND);
    OK(admin_objects_put_new(store, "a/b/c", base_bytes_text("four")));
    OK(admin_objects_probe(store, "probe"));
    LISTS("a/b/c=4,empty=0,", .prefix = NULL);
}

static void names_are_checked_and_escaped(void)
{
    static const char *const bad[] = {"", "/a", "a/", "a//b", "../a", "a/../b", ".a", "a\nb"};
    char longest[ADMIN_OBJECT_NAME_SIZE + 1] = "";
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        CHECK(admin_objects_put(store, bad[i], base_bytes_text("x")) == ADMIN_OBJECTS_FAILED);
        CHECK(admin_objects_get(store, bad[i], &seen) == ADMIN_OBJECTS_FAILED);
        CHECK(admin_objects_delete(store, bad[i]) == ADMIN_OBJECTS_FAILED);
    }
    CHECK(admin_objects_list(store, (struct admin_objects_query){.prefix = "../"}, note, &seen) ==
          ADMIN_OBJECTS_FAILED);
#define ODD "a b+c%41/<&>?#=~*'\"é"
    OK(admin_objects_put(store, ODD, base_bytes_text("x")));
    CHECK(has(ODD, "x"));
    LISTS(ODD "=1,", .prefix = "a b+c%41/<", .after = "a b+c%41/<&");
    LISTS("a b+c%41/=0,", .prefix = "a b", .folders = true);
    memset(longest, 'n', ADMIN_OBJECT_NAME_SIZE);
    CHECK(admin_objects_put(store, longest, base_bytes_text("x")) == ADMIN_OBJECTS_FAILED);
    OK(admin_objects_put(store, longest + 1, base_bytes_text("x")));
    CHECK(has(longest + 1, "x"));
}

static void lists_are_sorted(void)
{
    static const char *const names[] = {"p/2/21", "q",     "p/1/12", "p/3/31",
                                        "p/1/11", "p/top", "pp/1",   "o/1"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        OK(admin_objects_put(store, names[i], base_bytes_text(names[i])));
    LISTS("o/1=3,p/1/11=6,p/1/12=6,p/2/21=6,p/3/31=6,p/top=5,pp/1=4,q=1,", .prefix = NULL);
    LISTS("p/top=5,pp/1=4,", .prefix = "p", .after = "p/3/31");
    LISTS("p/1/12=6,p/2/21=6,", .prefix = "p/", .after = "p/1/11", .count_max = 2);
    LISTS("p/2/21=6,", .prefix = "p/", .after = "p/1/99", .count_max = 1);
    LISTS("p/2/21=6,", .prefix = "p/", .after = "p/2/", .count_max = 1);
    LISTS("p/3/31=6,", .prefix = "p/", .after = "p/25/1", .count_max = 1);
    LISTS("p/1/11=6,p/1/12=6,", .prefix = "p/1/1", .after = "a");
    LISTS("", .prefix = "p/", .after = "q");
    LISTS("", .prefix = "none/");
    LISTS("q=1,", .prefix = "q");
    LISTS("o/=0,p/=0,pp/=0,", .folders = true);
    LISTS("p/2/=0,p/3/=0,", .prefix = "p/", .after = "p/1/", .folders = true);
    LISTS("p/1/=0,", .prefix = "p/", .folders = true, .count_max = 1);
}

/* Makes a name like "r/ab/0/bax", or with `may_cut` any start of one. */
static void random_name(struct base_prng *prng, bool may_cut, char name[16])
{
    static const char *const parts[] = {"0", "ab", "b", "ba"};
    snprintf(name, 16, "r/");
    for (uint64_t depth = base_prng_range(prng, 0, 2); depth > 0; depth--)
        snprintf(name + strlen(name), 4, "%s/", parts[base_prng_range(prng, 0, 3)]);
    snprintf(name + strlen(name), 4, "%sx", parts[base_prng_range(prng, 0, 3)]);
    if (may_cut)
        name[base_prng_range(prng, 2, strlen(name))] = '\0';
}

static void random_lists_equal_those_in_memory(void)
{
    char name[16], after[16];
    struct admin_objects *model = admin_objects_memory();
    struct base_builder expected = base_builder_empty(base_allocator_system());
    struct base_prng prng = base_prng_seeded(2);
    for (int i = 0; i < 30; i++) {
        random_name(&prng, false, name);
        OK(admin_objects_put(store, name, base_bytes_text(name)));
        OK(admin_objects_put(model, name, base_bytes_text(name)));
    }
    for (int i = 0; i < 400; i++) {
        random_name(&prng, true, name);
        random_name(&prng, true, after);
        const struct admin_objects_query query = {name, after, i % 4 == 0,
                                                  (uint32_t)base_prng_range(&prng, 0, 3)};
        expected.size = 0;
        OK(admin_objects_list(model, query, note, &expected));
        *base_builder_grow(&expected, 1) = '\0';
        CHECK(lists(query, (char *)expected.data));
    }
    base_builder_fini(&expected);
    admin_objects_close(model);
}

static void the_largest_object_fits(void)
{
    struct base_builder large = base_builder_empty(base_allocator_system());
    struct base_prng prng = base_prng_seeded(1);
    memset(base_builder_grow(&large, ADMIN_OBJECT_SIZE_MAX + 1), 7, ADMIN_OBJECT_SIZE_MAX + 1);
    for (size_t at = 0; at < ADMIN_OBJECT_SIZE_MAX; at += 1024)
        base_put_le64(large.data + at, base_prng_next(&prng));
    CHECK(admin_objects_put(store, "large", base_builder_bytes(&large)) == ADMIN_OBJECTS_FAILED);
    large.size--;
    OK(admin_objects_put_new(store, "large", base_builder_bytes(&large)));
    OK(admin_objects_get(store, "large", &seen));
    CHECK(base_bytes_equal(base_builder_bytes(&seen), base_builder_bytes(&large)));
    base_builder_fini(&large);
}

struct writer {
    pthread_t thread;
    struct admin_objects *objects;
    char text[2];
    enum admin_objects_status outcomes[ROUNDS];
};

static pthread_barrier_t barrier;

/* Its own objects come and go in a shared folder, which the others keep removing. */
static void *write_all(void *context)
{
    struct writer *writer = context;
    char name[32];
    for (int i = 0; i < round_count; i++) {
        snprintf(name, sizeof(name), "race/%d/object", i);
        pthread_barrier_wait(&barrier);
        writer->outcomes[i] =
            admin_objects_put_new(writer->objects, name, base_bytes_text(writer->text));
        snprintf(name, sizeof(name), "shared/folder/%s", writer->text);
        OK(admin_objects_put(writer->objects, name, base_bytes_text("x")));
        OK(admin_objects_delete(writer->objects, name));
    }
    return NULL;
}

static void one_of_several_writers_wins(void)
{
    struct writer writers[WRITERS];
    pthread_barrier_init(&barrier, NULL, WRITERS);
    for (int i = 0; i < WRITERS; i++) {
        writers[i] =
            (struct writer){.objects = admin_objects_twin(store), .text = {(char)('a' + i)}};
        CHECK(base_thread_start(&writers[i].thread, write_all, &writers[i]));
    }
    for (int i = 0; i < WRITERS; i++) {
        pthread_join(writers[i].thread, NULL);
        admin_objects_close(writers[i].objects);
    }
    pthread_barrier_destroy(&barrier);
    for (int round = 0; round < round_count; round++) {
        char name[32];
        int winners = 0;
        snprintf(name, sizeof(name), "race/%d/object", round);
        for (int i = 0; i < WRITERS; i++) {
            bool has_won = has(name, writers[i].text);
            CHECK(writers[i].outcomes[round] ==
                  (has_won ? ADMIN_OBJECTS_OK : ADMIN_OBJECTS_EXISTS));
            winners += has_won;
        }
        CHECK(winners == 1);
    }
}

static void check_all(struct admin_objects *objects)
{
    static void (*const cases[])(void) = {
        lists_are_sorted,        random_lists_equal_those_in_memory,
        objects_come_back,       names_are_checked_and_escaped,
        the_largest_object_fits, one_of_several_writers_wins};
    store = objects;
    seen = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        cases[i]();
        a_list_may_delete_what_it_shows();
    }
    base_builder_fini(&seen);
    admin_objects_close(store);
}

/* A put that was repeated after a stall may reach S3 once more, even after the object's delete, and objects.h allows
 * that. A new SeaweedFS can hold a put for 15 s, until it has made its volumes. The cases expect exact lists, so they
 * wait for each answer. faults.py tests stalls. */
static struct admin_objects *open_patiently(const char *location, struct admin_error *failure)
{
    struct admin_s3_times times = ADMIN_S3_TIMES;
    times.stall_first_ms = times.stall_ms = times.patience_ms;
    return admin_objects_is_remote(location) ? admin_objects_s3(location, times, failure)
                                             : admin_objects_open(location, false, failure);
}

int main(int argc, char **argv)
{
    struct admin_error failure;
    char dir[SCRATCH_PATH_SIZE];
    struct admin_objects *objects =
        open_patiently(argc > 1 ? argv[1] : scratch_make(dir), &failure);
    if (objects == NULL) {
        fprintf(stderr, "%s\n", failure.text);
        return 1;
    }
    if (argc > 1)
        round_count = 2; /* SeaweedFS makes each loser wait for a second. */
    check_all(objects);
    if (argc > 1)
        return 0;
    check_all(admin_objects_memory());
    return remove(dir) != 0; /* No draft and no folder is left. */
}
