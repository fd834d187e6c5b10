#include "router/command/slowest.h"

#include "lib/base/minmax.h"

enum { SEARCHED_MAX = 1024, WORD_SIZE_MAX = 64 };

/* Takes "*N" or "$N" and the end of its line off the text of an entry. */
static size_t number_take(uint8_t **at)
{
    size_t number = 0;
    for ((*at)++; **at != '\r'; (*at)++)
        number = number * 10 + (size_t)(**at - '0');
    *at += 2;
    return number;
}

static ProtobufCBinaryData word_take(uint8_t **at)
{
    const size_t size = number_take(at);
    const ProtobufCBinaryData word = {base_min(size, WORD_SIZE_MAX), *at};
    *at += size + 2;
    return word;
}

static Torc__Wire__SlowCommand command_of(const struct router_slowlog_entry *entry,
                                          uint64_t unix_us)
{
    Torc__Wire__SlowCommand slow = TORC__WIRE__SLOW_COMMAND__INIT;
    uint8_t *at = entry->text.data;
    slow.word_count = (uint32_t)number_take(&at);
    for (size_t i = 0; i < slow.word_count; i++) {
        const ProtobufCBinaryData word = word_take(&at);
        if (i < 2)
            *(i == 0 ? &slow.name : &slow.argument) = word;
    }
    slow.address = word_take(&at);
    slow.client_name = word_take(&at);
    slow.id = entry->id;
    slow.age_ms = (unix_us - base_min(unix_us, entry->unix_us)) / 1000;
    slow.took_us = entry->took_us;
    slow.cause = wire_waits_longest(&entry->waits);
    slow.group = entry->waits.group;
    return slow;
}

void router_slowest_report(const struct router_slowlog *slowlog, uint64_t unix_us,
                           struct router_slowest *room, Torc__Wire__RouterReport *report)
{
    const struct router_slowlog_entry *slowest[ROUTER_SLOWEST_MAX + 1];
    size_t count = 0;
    if (slowlog->count == 0 ||
        torc__wire__router_report__get_packed_size(report) > WIRE_ROUTER_REPORT_SIZE_MAX / 2)
        return;
    for (size_t i = 0; i < slowlog->count && i < SEARCHED_MAX; i++) {
        const struct router_slowlog_entry *entry = router_slowlog_at(slowlog, i);
        if (entry->unix_us + UINT64_C(1000) * WIRE_SLOW_COMMAND_KEPT_MS < unix_us)
            break;
        size_t at = count;
        for (; at > 0 && slowest[at - 1]->took_us < entry->took_us; at--)
            slowest[at] = slowest[at - 1];
        slowest[at] = entry;
        count += count < ROUTER_SLOWEST_MAX;
    }
    for (size_t i = 0; i < count; i++) {
        room->list[i] = command_of(slowest[i], unix_us);
        room->pointers[i] = &room->list[i];
    }
    report->slow_commands = room->pointers;
    report->n_slow_commands = count;
}
