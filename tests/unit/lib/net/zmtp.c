#include "tests/unit/lib/net/zmtp.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/bytes.h"

static void say(struct zmtp *zmtp, const void *bytes, size_t size)
{
    cr_assert_leq(zmtp->size + size, sizeof(zmtp->bytes));
    memcpy(zmtp->bytes + zmtp->size, bytes, size);
    zmtp->size += size;
}

static void say_property(struct zmtp *zmtp, const char *name, const void *value, uint32_t size)
{
    uint8_t name_size = (uint8_t)strlen(name), value_size[4];
    base_put_be32(value_size, size);
    say(zmtp, &name_size, 1);
    say(zmtp, name, name_size);
    say(zmtp, value_size, sizeof(value_size));
    say(zmtp, value, size);
}

void zmtp_hello(struct zmtp *zmtp, const char *type, const void *identity, uint32_t identity_size)
{
    enum { LONG_COMMAND = 6, READY_SIZE = 6 + (1 + 11 + 4) + (1 + 8 + 4) };
    uint8_t greeting[SPEECH_GREETING_SIZE] = {0xff, 0,    0, 0, 0,   0,   0,   0,
                                              0,    0x7f, 3, 1, 'N', 'U', 'L', 'L'};
    uint8_t head[9] = {LONG_COMMAND};
    base_put_be64(head + 1, READY_SIZE + strlen(type) + identity_size);
    say(zmtp, greeting, sizeof(greeting));
    say(zmtp, head, sizeof(head));
    say(zmtp, "\5READY", 6);
    say_property(zmtp, "Socket-Type", type, (uint32_t)strlen(type));
    say_property(zmtp, "Identity", identity, identity_size);
}

void zmtp_message(struct zmtp *zmtp, const char *text)
{
    uint8_t head[2] = {0, (uint8_t)strlen(text)};
    say(zmtp, head, sizeof(head));
    say(zmtp, text, strlen(text));
}

void zmtp_ping(struct zmtp *zmtp)
{
    static const uint8_t ping[] = {4, 7, 4, 'P', 'I', 'N', 'G', 0, 0};
    say(zmtp, ping, sizeof(ping));
}
