#include "lib/wire/replies.h"

static const char *const formats[WIRE_REPLY_COUNT] = {
#define REPLY(name, status, limit, text)   [WIRE_REPLY_##name] = (text),
#define REFUSAL(name, status, limit, text) [WIRE_REPLY_##name] = WIRE_REFUSAL_TEXT text,
#include "lib/wire/replies.def"
};

static bool begins_as(struct base_bytes error, const char *format)
{
    for (size_t at = 0; *format != '\0'; format++) {
        if (*format == '%') {
            format += format[1] == 'z' ? 2 : 1;
            while (at < error.size && error.data[at] >= '0' && error.data[at] <= '9')
                at++;
        } else if (at == error.size || error.data[at++] != (uint8_t)*format) {
            return false;
        }
    }
    return true;
}

enum wire_reply wire_reply_decode(struct base_bytes error)
{
    for (enum wire_reply reply = WIRE_REPLY_OTHER + 1; reply < WIRE_REPLY_COUNT; reply++) {
        if (begins_as(error, formats[reply]))
            return reply;
    }
    return WIRE_REPLY_OTHER;
}
