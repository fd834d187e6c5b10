#include "admin/install/setup/amend.h"

#include <criterion/criterion.h>

static struct admin_setup_wishes given;

static void begin(void)
{
    struct admin_option options[ADMIN_SETUP_OPTIONS];
    admin_setup_wishes_init(&given, options);
}

static bool gives(const char *earlier, const char *wanted, const char *edited, const char *result)
{
    struct base_builder text = base_builder_empty(base_allocator_system()), report = text;
    const struct admin_setup_amendment amendment = {&given, base_bytes_text(earlier),
                                                    base_bytes_text(wanted)};
    base_builder_text(&text, edited);
    cr_assert_eq(admin_setup_amend(&amendment, &text, &report), strcmp(edited, result) != 0);
    bool is_right = base_bytes_equal(base_builder_bytes(&text), base_bytes_text(result));
    base_builder_fini(&text);
    base_builder_fini(&report);
    return is_right;
}

Test(admin_setup_amend, a_derived_line_changes_only_if_it_was_not_edited)
{
    begin();
    cr_assert(gives("memory: 2\n", "memory: 1\n", "memory: 2\nx: 1\n", "memory: 1\nx: 1\n"));
    cr_assert(gives("memory: 2\n", "memory: 1\n", "memory: 3\n", "memory: 3\n"));
}

/* Version 0.16 has stored options that it did not apply, so an option may be unchanged and still be missing. */
Test(admin_setup_amend, a_given_option_sets_its_line)
{
    begin();
    given.memory = 1;
    given.zone = "z";
    given.metrics = "cluster";
    const char *wanted = "memory: 1\nzone: 'z'\n";
    cr_assert(gives(wanted, wanted, "metrics: true\nmemory: 3\n", "memory: 1\nzone: 'z'\n"));
    cr_assert(gives(wanted, wanted, "zone: z\nmemory: 1\n", "zone: z\nmemory: 1\n"));
}

Test(admin_setup_amend, a_repeated_host_leaves_an_edited_address)
{
    begin();
    given.host = "a";
    cr_assert(gives("advertise: a\n", "advertise: a\n", "advertise: nat\n", "advertise: nat\n"));
    cr_assert(gives("advertise: b\n", "advertise: a\n", "advertise: nat\n", "advertise: a\n"));
}

Test(admin_setup_amend, resp_moved_for_the_previous_release_comes_only_with_a_new_cluster_port)
{
    const char *port = "resp.cluster_listen: a\n",
               *both = "resp.cluster_listen: a\nresp.moved: always\n";
    begin();
    given.cluster_port = 7380;
    cr_assert(gives("", both, "", both));
    cr_assert(gives(both, both, port, port));
}
