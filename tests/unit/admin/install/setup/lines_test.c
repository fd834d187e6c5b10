#include "admin/install/setup/lines.h"

#include <criterion/criterion.h>

Test(admin_setup_lines, a_value_is_read_as_people_write_it)
{
    static const char *const texts[] = {"zone: it's\n", "zone : \"it's\"  # mine", "zone: it's # 1",
                                        "# zone: b\nzones: c\nzone:\n  'it''s'\nhost: a\n"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        cr_assert_str_eq(admin_setup_lines_value(base_bytes_text(texts[i]), "zone").text, "it's");
    cr_assert_str_empty(admin_setup_lines_value(base_bytes_text("a:\n  zone: b\n"), "zone").text);
    cr_assert_str_empty(admin_setup_lines_value(base_bytes_text("zone:"), "zone").text);
}

Test(admin_setup_lines, only_the_lines_of_one_setting_change)
{
    const struct base_bytes source = base_bytes_text("ports: [3]\nzone: 'z'\n");
    struct base_builder text = base_builder_empty(base_allocator_system());
    base_builder_text(&text, "# mine\nports:\n- 1\n- 2\n  # kept\nold: 1\nlast: 1");
    admin_setup_lines_copy(&text, source, "ports");
    admin_setup_lines_copy(&text, source, "zone");
    admin_setup_lines_copy(&text, source, "old");
    cr_assert(
        base_bytes_equal(base_builder_bytes(&text),
                         base_bytes_text("# mine\nports: [3]\n  # kept\nlast: 1\nzone: 'z'\n")));
    base_builder_fini(&text);
}
