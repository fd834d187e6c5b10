#include "router/command/slowest.h"

#include <string.h>

#include "lib/base/minmax.h"
#include "lib/base/word.h"

enum { KEPT_MS = 15 * 60 * 1000, HALF_LIFE_MS = 60 * 1000 };

/* Takes "*N" or "$N" and the end of its line off the text of an entry. */
static size_t number_take(const uint8_t **at)
{
    size_t number = 0;
    for ((*at)++; **at != '\r'; (*at)++)
        number = number * 10 + (size_t)(**at - '0');
    *at += 2;
    return number;
}

static ProtobufCBinaryData word_take(const uint8_t **at, uint8_t *room)
{
    const size_t size = number_take(at);
    const ProtobufCBinaryData word = {base_min(size, ROUTER_SLOWEST_WORD_SIZE_MAX), room};
    memcpy(room, *at, word.len);
    *at += size + 2;
    return word;
}

static uint64_t age_ms(const struct router_slow_call *call, uint64_t unix_us)
{
    return (unix_us - base_min(unix_us, call->unix_us)) / 1000;
}

/* The time that a newer call must have taken to get this one's place. It falls with age, or one outage would hide all
 * later calls. */
static uint64_t weight_us(const struct router_slow_call *call, uint64_t unix_us)
{
    return call->reported.took_us >> base_min(age_ms(call, unix_us) / HALF_LIFE_MS, 63);
}

/* The place of the calls with this name, else a free one, else the one that is easiest to get. */
static struct router_slow_call *place_of(struct router_slowest *slowest, ProtobufCBinaryData name,
                                         uint64_t unix_us)
{
    struct router_slow_call *lightest = slowest->calls;
    for (struct router_slow_call *at = slowest->calls; at < slowest->calls + slowest->count; at++) {
        if (base_word_is(base_bytes_of(name.data, name.len), (const char *)at->words[0]))
            return at;
        if (weight_us(at, unix_us) < weight_us(lightest, unix_us))
            lightest = at;
    }
    return slowest->count < ROUTER_SLOWEST_MAX ? &slowest->calls[slowest->count++] : lightest;
}

void router_slowest_add(struct router_slowest *slowest, const struct router_slowlog_entry *entry)
{
    uint8_t ignored[ROUTER_SLOWEST_WORD_SIZE_MAX];
    const uint8_t *at = entry->text.data;
    const size_t word_count = number_take(&at);
    const uint8_t *first = at;
    struct router_slow_call *call = place_of(slowest, word_take(&first, ignored), entry->unix_us);
    if (entry->took_us < weight_us(call, entry->unix_us))
        return;
    Torc__Wire__SlowCommand *slow = &call->reported;
    torc__wire__slow_command__init(slow);
    slow->word_count = (uint32_t)word_count;
    slow->name = word_take(&at, call->words[0]);
    call->words[0][slow->name.len] = '\0';
    if (word_count > 1)
        slow->argument = word_take(&at, call->words[1]);
    for (size_t i = 2; i < word_count; i++)
        (void)word_take(&at, ignored);
    slow->address = word_take(&at, call->words[2]);
    slow->client_name = word_take(&at, call->words[3]);
    slow->took_us = entry->took_us;
    slow->cause = wire_waits_longest(&entry->waits);
    slow->group = entry->waits.group;
    call->unix_us = entry->unix_us;
}

void router_slowest_report(struct router_slowest *slowest, uint64_t unix_us,
                           Torc__Wire__RouterReport *report)
{
    if (slowest->count == 0 ||
        torc__wire__router_report__get_packed_size(report) > WIRE_ROUTER_REPORT_SIZE_MAX / 2)
        return;
    report->slow_commands = slowest->recent;
    for (struct router_slow_call *at = slowest->calls; at < slowest->calls + slowest->count; at++) {
        at->reported.age_ms = age_ms(at, unix_us);
        if (at->reported.age_ms <= KEPT_MS)
            slowest->recent[report->n_slow_commands++] = &at->reported;
    }
}
