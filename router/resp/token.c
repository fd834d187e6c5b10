#include "router/resp/token.h"

#include "lib/base/minmax.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"

enum form { UNKNOWN, LINE, INTEGER, COUNT, STRING };

static const uint8_t forms[UINT8_MAX + 1] = {
    ['+'] = LINE,  ['-'] = LINE,    ['_'] = LINE,   ['#'] = LINE,  [','] = LINE,
    ['('] = LINE,  [':'] = INTEGER, ['*'] = COUNT,  ['~'] = COUNT, ['%'] = COUNT,
    ['|'] = COUNT, ['$'] = STRING,  ['='] = STRING,
};

enum router_token_result router_token_take(struct base_bytes *rest, size_t line_size_max,
                                           struct router_token *ret_token)
{
    if (rest->size == 0)
        return ROUTER_TOKEN_PARTIAL;
    struct router_token token = {.type = rest->data[0]};
    enum form form = forms[token.type];
    if (form == UNKNOWN)
        return ROUTER_TOKEN_MALFORMED;
    const uint8_t *feed = memchr(rest->data, '\n', base_min(rest->size, line_size_max));
    if (feed == NULL)
        return rest->size < line_size_max ? ROUTER_TOKEN_PARTIAL : ROUTER_TOKEN_MALFORMED;
    if (feed[-1] != '\r')
        return ROUTER_TOKEN_MALFORMED;
    struct base_bytes line = base_bytes_of(rest->data + 1, (size_t)(feed - rest->data) - 2);
    struct base_bytes behind = base_slice_from(*rest, line.size + 3);
    if (form == LINE)
        token.text = line;
    else if (!base_number_read(line, &token.number) ||
             (form != INTEGER && (token.number < -1 || token.number > UINT32_MAX)))
        return ROUTER_TOKEN_MALFORMED;
    if (form == STRING && token.number >= 0) {
        if (behind.size < (uint64_t)token.number + 2)
            return ROUTER_TOKEN_PARTIAL;
        token.text = base_slice_take(&behind, (size_t)token.number);
        if (!base_slice_skip(&behind, "\r\n"))
            return ROUTER_TOKEN_MALFORMED;
    }
    *rest = behind;
    *ret_token = token;
    return ROUTER_TOKEN_WHOLE;
}
