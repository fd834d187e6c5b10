#include "admin/devcluster/data/load.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <string.h>

#include "admin/cli/interrupt.h"
#include "lib/base/hash.h"

/* No process listens at this address. tests/cluster/devcluster/dev_test tests the parts that need a cluster:
 * loading, and finding keys that differ or are missing. */
static const char *const nobody[] = {"tcp://127.0.0.1:1"};
static const struct admin_load_target target = {
    .cluster = "00112233445566778899aabbccddeeff", .seeds = nobody, .seed_count = 1};

static struct admin_dataset dataset_of(const char *lines)
{
    struct admin_dataset dataset;
    size_t line, size = strlen(lines);
    uint8_t *text = malloc(size + 1);
    memcpy(text, lines, size + 1);
    cr_assert_null(admin_dataset_parse(text, size, false, &dataset, &line));
    return dataset;
}

/* A request to stop ends a load at once, even if no node answers. */
Test(load, stops_when_asked, .timeout = 10)
{
    struct admin_dataset dataset = dataset_of("a\tone\nb\ttwo\n");
    struct admin_load_result result;
    admin_interrupt_catch(0);
    raise(SIGINT);
    cr_assert_eq(admin_load_run(&target, &dataset, &result), 1);
    admin_dataset_free(&dataset);
}

/* An invalid target is an error, for loading and for checking. */
Test(load, a_wrong_target_is_an_error, .timeout = 10)
{
    struct admin_load_target wrong = target;
    struct admin_dataset dataset = dataset_of("a\tone\n");
    struct admin_digest_entry entry = {dataset.pairs[0].key, base_hash(dataset.pairs[0].value)};
    struct admin_digest digest = {
        .state = ADMIN_DIGEST_LOADED, .source = "pairs", .count = 1, .entries = &entry};
    struct admin_load_result result;
    wrong.cluster = "not an id";
    cr_assert_eq(admin_load_run(&wrong, &dataset, &result), 1);
    cr_assert_eq(admin_load_check(&wrong, &digest, 1), 1);
    admin_dataset_free(&dataset);
}

/* If no node answers, a check ends with an error. */
Test(load, no_answer_is_an_error, .timeout = 60)
{
    struct admin_dataset dataset = dataset_of("a\tone\n");
    struct admin_digest_entry entry = {dataset.pairs[0].key, base_hash(dataset.pairs[0].value)};
    struct admin_digest digest = {
        .state = ADMIN_DIGEST_LOADED, .source = "pairs", .count = 1, .entries = &entry};
    cr_assert_eq(admin_load_check(&target, &digest, 1), 1);
    admin_dataset_free(&dataset);
}
