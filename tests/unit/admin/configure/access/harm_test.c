#include "admin/configure/access/harm.h"
#include "tests/unit/admin/blank.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static const char *harm(const char *second_key)
{
    static char text[512];
    struct admin_router_report report = BLANK_ROUTER;
    report.clients = 7;
    struct admin_router list[] = {
        {.address = "a:7379", .key = "router", .report = &report},
        {.address = "b:7379", .key = second_key, .report = &report},
        {.address = "c:7379", .key = "router", .state = WIRE_ROUTER_STOPPED, .report = &report}};
    const struct admin_routers routers = {
        .list = list, .count = 3, .counts = {[WIRE_ROUTER_SERVING] = 2}};
    struct base_builder out = base_builder_empty(base_allocator_system());
    admin_access_harm(&(struct access_key){.role = ACCESS_ROLE_ROUTER, .name = "router"}, &routers,
                      &out);
    (void)snprintf(text, sizeof(text), "%.*s", (int)out.size, (const char *)out.data);
    base_builder_fini(&out);
    return text;
}

Test(access_harm, the_routers_that_serve_with_the_key_are_named)
{
    cr_assert_str_eq(harm("other"), "Each router with the key 'router' (role router) is locked out "
                                    "at once.\n  the router at a:7379, with 7 clients");
    cr_assert_not_null(
        strstr(harm("router"), "b:7379, with 7 clients\nWARNING: no other router serves"));
}
