#include "router/resp/token.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "lib/base/prng.h"
#include "lib/base/slice.h"
#include "router/resp/reply.h"

enum { BULK_SIZE_MAX = 12, LINE_SIZE_MAX = 32 };

/* Appends a reply of the router's own writer, and returns its token. */
static struct router_token token_draw(struct base_prng *prng, uint8_t bytes[BULK_SIZE_MAX],
                                      struct base_builder *out)
{
    struct base_bytes text = base_bytes_of(bytes, base_prng_range(prng, 0, BULK_SIZE_MAX));
    int64_t number = (int64_t)base_prng_next(prng), size = (int64_t)text.size;
    for (size_t i = 0; i < text.size; i++)
        bytes[i] = (uint8_t) "\r\n$1"[base_prng_range(prng, 0, 4)];
    switch (base_prng_range(prng, 0, 4)) {
    case 0:
        router_reply_integer(out, number);
        return (struct router_token){.type = ':', .number = number};
    case 1:
        router_reply_map(out, ROUTER_PROTOCOL_3, text.size);
        return (struct router_token){.type = '%', .number = size};
    case 2:
        router_reply_null(out, ROUTER_PROTOCOL_2);
        return (struct router_token){.type = '$', .number = -1};
    case 3:
        router_reply_error(out, "ERR a\nb");
        return (struct router_token){.type = '-', .text = base_bytes_text("ERR a b")};
    default:
        router_reply_bulk(out, text);
        return (struct router_token){.type = '$', .number = size, .text = text};
    }
}

/* Each token is read back whole. Each beginning of it is partial, and nothing is read behind its end. */
Test(token, reads_what_the_router_writes)
{
    struct base_prng prng = base_prng_seeded(1);
    struct base_builder out = base_builder_empty(base_allocator_system());
    for (int round = 0; round < 300; round++, out.size = 0) {
        uint8_t bytes[BULK_SIZE_MAX];
        struct router_token token, expected = token_draw(&prng, bytes, &out);
        for (size_t size = 0; size < out.size; size++) {
            void *cut = memcpy(malloc(size + (size == 0)), out.data, size);
            struct base_bytes rest = base_bytes_of(cut, size);
            cr_assert_eq(router_token_take(&rest, LINE_SIZE_MAX, &token), ROUTER_TOKEN_PARTIAL);
            cr_assert_eq(rest.size, size);
            free(cut);
        }
        base_builder_text(&out, "+next");
        struct base_bytes rest = base_builder_bytes(&out);
        cr_assert_eq(router_token_take(&rest, LINE_SIZE_MAX, &token), ROUTER_TOKEN_WHOLE);
        cr_assert(token.type == expected.type && token.number == expected.number);
        cr_assert(base_bytes_equal(token.text, expected.text) && base_slice_is(rest, "+next"));
    }
    base_builder_fini(&out);
}

Test(token, refuses_other_bytes)
{
    static const char *const texts[] = {
        "?",
        "\n",
        "+\n",
        "+a\n",
        ":\r\n",
        ":1x\r\n",
        "*-2\r\n",
        "$4294967296\r\n",
        "$1\r\nabc",
        "$1\r\na\r\r",
        "+this line has too many bytes...\r\n",
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct base_bytes rest = base_bytes_text(texts[i]);
        struct router_token token;
        cr_assert_eq(router_token_take(&rest, LINE_SIZE_MAX, &token), ROUTER_TOKEN_MALFORMED, "%s",
                     texts[i]);
    }
}
