#include "admin/data/redis/libraries.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

#define LIBRARY(name, function)                                                                    \
    "#!lua name=" name "\nredis.register_function('" function "', function() end)"

static struct counting counting;
static struct admin_libraries libraries;

static void begin(void)
{
    admin_libraries_init(&libraries, counting_init(&counting));
    cr_assert(admin_libraries_add(&libraries, base_bytes_text(LIBRARY("a", "one")), 1000));
}

static void end(void)
{
    admin_libraries_fini(&libraries);
    counting_fini(&counting);
}

TestSuite(admin_libraries, .init = begin, .fini = end);

static void expect_refusal(const char *text, size_t row_size_max, const char *words)
{
    size_t size = libraries.row.size;
    cr_assert_not(admin_libraries_add(&libraries, base_bytes_text(text), row_size_max), "%s", text);
    *base_builder_grow(&libraries.refusal, 1) = '\0';
    const char *refusal = (const char *)libraries.refusal.data;
    cr_assert_not_null(strstr(refusal, words), "%s", refusal);
    cr_assert(libraries.count == 1 && libraries.row.size == size);
}

Test(admin_libraries, a_text_counts_once_and_a_name_has_one_text)
{
    cr_assert(admin_libraries_add(&libraries, base_bytes_text(LIBRARY("a", "one")), 1000));
    expect_refusal(LIBRARY("a", "two"), 1000, "has its name");
    expect_refusal(LIBRARY("a ", "two"), 1000, "has its name");
    expect_refusal(LIBRARY("b", "ONE"), 1000, "a function of the same name");
    expect_refusal(LIBRARY("b", "two"), libraries.row.size + 1, "too large");
}

Test(admin_libraries, a_library_that_routers_cannot_load_is_refused)
{
    expect_refusal("", 1000, "metadata");
    expect_refusal("#!js name=b\n", 1000, "Engine 'js' not found");
    expect_refusal("#!lua name=b\nlocal v = server.VALKEY_VERSION", 1000, "VALKEY_VERSION");
    expect_refusal("#!lua name=b\nwhile true do end", 1000, "timeout");
    expect_refusal("#!lua name=b\nlocal", 1000, "compiling");
    cr_assert(base_bytes_equal(base_builder_bytes(&libraries.refused_name), base_bytes_text("b")));
}
