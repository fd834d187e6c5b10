#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/net/fields.h"

static char taken[512];

static const char *take(void *context, const char *name, const char *value)
{
    (void)context;
    snprintf(taken + strlen(taken), sizeof(taken) - strlen(taken), "%s=%s;", name, value);
    return NULL;
}

/* Each element of a list comes with the list's name, and a dash belongs only below an empty value. */
Test(net_fields, elements_have_their_names)
{
    size_t line;
    const char *text = "a: [1, '2']\nb:\n - 3 # c\nc: x#y\n- 4\n";
    cr_assert_not_null(net_fields_read(base_bytes_text(text), take, NULL, &line));
    cr_assert_eq(line, 5);
    cr_assert_str_eq(taken, "a=1;a=2;b=3;c=x#y;");
}

/* A value that is too long is refused, not cut. */
Test(net_fields, long_values_are_refused)
{
    char text[3 + NET_FIELD_SIZE] = "a: ";
    size_t line;
    memset(text + 3, 'x', NET_FIELD_SIZE);
    cr_assert_not_null(net_fields_read(base_bytes_of(text, sizeof(text)), take, NULL, &line));
    cr_assert_null(net_fields_read(base_bytes_of(text, sizeof(text) - 1), take, NULL, &line));
}
