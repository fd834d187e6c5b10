#include "lib/wire/routers.h"

#include <criterion/criterion.h>
#include <string.h>

/* Nodes would otherwise refuse every report of a router with an odd id. */
Test(wire_routers, a_copy_of_any_text_fits)
{
    char text[2 * WIRE_ROUTER_TEXT_SIZE] = "", copy[WIRE_ROUTER_TEXT_SIZE];
    for (size_t i = 0; i + 1 < sizeof(text); i++)
        text[i] = (char)(1 + i % 255);
    cr_assert_not(wire_router_text_fits(text));
    cr_assert(wire_router_text_fits(wire_router_text_copy(text, copy)));
    cr_assert_eq(strlen(copy), WIRE_ROUTER_TEXT_SIZE - 1);
    cr_assert_str_eq(wire_router_text_copy("my \"r1\"\n", copy), "my??r1??");
    cr_assert_str_eq(wire_router_text_copy("[fe80::1%eth0]:7379", copy), "[fe80::1%eth0]:7379");
}

/* The limits bound the memory of a node's table. */
Test(wire_routers, a_report_needs_a_port_and_has_limits)
{
    static uint8_t config[WIRE_ROUTER_REPORT_SIZE_MAX];
    char listen[WIRE_ROUTER_TEXT_SIZE + 1] = "";
    Torc__Wire__RouterReport report = TORC__WIRE__ROUTER_REPORT__INIT;
    report.listen = listen;
    cr_assert_not(wire_router_report_fits(&report));
    memset(listen, 'a', WIRE_ROUTER_TEXT_SIZE);
    cr_assert_not(wire_router_report_fits(&report));
    listen[WIRE_ROUTER_TEXT_SIZE - 1] = '\0';
    cr_assert(wire_router_report_fits(&report));
    report.config = (ProtobufCBinaryData){.len = sizeof(config), .data = config};
    cr_assert_not(wire_router_report_fits(&report));
}

/* Cluster clients take an IPv6 address without its brackets. */
Test(wire_routers, an_address_has_a_host_and_a_port)
{
    const char *const wrong[] = {"",      "a",        ":1", "a:", "a:0", "a:65536", "a:4294967297",
                                 "a b:1", "tcp://a:1"};
    struct wire_router_address address = wire_router_address_of("[::1]:65535");
    cr_assert(base_bytes_equal(address.host, base_bytes_text("::1")) && address.port == 65535);
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        cr_assert_eq(wire_router_address_of(wrong[i]).port, 0, "%s", wrong[i]);
}
