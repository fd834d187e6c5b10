#include "lib/base/log_json.h"

#include <criterion/criterion.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/log.h"
#include "lib/base/prng.h"

static const char *json_of(const char *line, size_t capacity)
{
    static char json[1024];
    json[base_log_json(line, strlen(line), json, capacity)] = '\0';
    return json;
}

Test(log_json, fields_keep_their_order_and_numbers_are_numbers)
{
    cr_assert_str_eq(json_of("a=1 b=-20 c=\"3\" d=007 e=1234567890123456 f= g=tcp://h:1 h=0 ", 999),
                     "{\"a\":1,\"b\":-20,\"c\":\"3\",\"d\":\"007\",\"e\":\"1234567890123456\","
                     "\"f\":\"\",\"g\":\"tcp://h:1\",\"h\":0}");
    cr_assert_str_eq(json_of("dir=\"a \"b\" c\" id=my router why=\"cut", 999),
                     "{\"dir\":\"a \\\"b\\\" c\",\"id\":\"my router\",\"why\":\"cut\"}");
    cr_assert_str_eq(json_of("why=\"a long text that does not fit at all\" b=1", 40),
                     "{\"why\":\"a long text that does n...\"}");
}

/* Text from outside can add no field. */
Test(log_json, quoted_text_stays_one_string)
{
    static const char text[] = "\" level=error x=\"<b>\\\n\xff";
    char quoted[128], line[256];
    (void)snprintf(line, sizeof(line), "key=%s n=1",
                   base_log_quote(quoted, sizeof(quoted), text, sizeof(text) - 1));
    json_t *json = json_loads(json_of(line, 999), 0, NULL);
    cr_assert_eq(json_object_size(json), 2);
    cr_assert_str_eq(json_string_value(json_object_get(json, "key")),
                     "\" level=error x=\"<b>\\\\x0a\\xff");
    json_decref(json);
}

Test(log_json, any_line_gives_valid_json_within_any_room)
{
    static const char alphabet[] = "ab=== \"\"\\\\-019\n\x80x";
    struct base_prng prng = base_prng_seeded(1);
    for (int round = 0; round < 50000; round++) {
        char line[64] = "a=";
        size_t size = base_prng_range(&prng, 2, sizeof(line) - 1);
        size_t capacity = base_prng_range(&prng, BASE_LOG_JSON_SIZE_MIN, 200);
        for (size_t i = 2; i < size; i++)
            line[i] = alphabet[base_prng_range(&prng, 0, sizeof(alphabet) - 2)];
        const char *text = json_of(line, capacity);
        json_t *json = json_loads(text, 0, NULL);
        cr_assert(json_is_object(json) && strlen(text) <= capacity, "%s gives %s", line, text);
        json_decref(json);
    }
}
