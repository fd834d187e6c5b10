/* The first byte chooses a decoder, or the compiler. The other bytes are its input. A decoder may
 * refuse them, but the checks in its script have to hold, and no memory may leak. */
#include "lib/base/assert.h"
#include "router/script/script.h"
#include "tests/lib/counting.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define TWO_LINES "local a, b = ARGV[1]:match('([^\\n]*)\\n?(.*)') "

static const char *const decoders[] = {
    "local ok, v = pcall(cjson.decode, ARGV[1]) cjson.encode_invalid_numbers(true) "
    "if ok then assert(type(cjson.decode(cjson.encode(v))) == type(v)) end",

    "local ok, v = pcall(cmsgpack.unpack, ARGV[1]) local packed = cmsgpack.pack(v) "
    "assert(type(v) == 'table' or v ~= v or cmsgpack.unpack(packed) == v) return {v}",

    TWO_LINES "pcall(struct.size, a) pcall(function() struct.pack(a, struct.unpack(a, b)) end)",

    TWO_LINES "pcall(string.find, b, a) pcall(string.gsub, b, a, b) "
              "local ok, s = pcall(string.gsub, b, a, '%0') assert(not ok or s == b)",

    "return {pcall(redis.pcall, 'x')}",
};

enum { DECODER_COUNT = sizeof(decoders) / sizeof(decoders[0]), STEPS_MAX = 30 };

/* The input is ARGV[1], and the reply to every command. Returns whether the script raised an error. */
static bool raises(struct router_script *script, struct base_bytes bytes)
{
    struct router_script_input input = {
        .words = &bytes, .word_count = 1, .protocol = bytes.size % 2 == 0 ? 2 : 3};
    struct router_script_run *run = router_script_run_new(script, &input);
    struct router_script_step step = {.state = ROUTER_SCRIPT_YIELDS};
    for (int i = 0; i < STEPS_MAX && step.state < ROUTER_SCRIPT_ENDED; i++)
        step = router_script_run_step(run, step.state == ROUTER_SCRIPT_CALLS ? bytes
                                                                             : base_bytes_text(""));
    bool is_error = step.state == ROUTER_SCRIPT_ENDED && step.reply.data[0] == '-';
    router_script_run_free(run);
    return is_error;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    size_t choice = data[0] % (DECODER_COUNT + 1);
    struct base_bytes bytes = base_bytes_of(data + 1, size - 1);
    bool is_decoder = choice < DECODER_COUNT;

    struct counting counting;
    struct router_scripts_config config = {.memory_max = 1024 * 1024};
    struct router_scripts *scripts = router_scripts_new(counting_init(&counting), &config);
    struct base_builder error = base_builder_empty(&counting.allocator);
    struct router_script *script = router_scripts_load(
        scripts, is_decoder ? base_bytes_text(decoders[choice]) : bytes, &error);
    bool is_error = script == NULL || raises(script, bytes);
    TORC_ASSERT(!is_decoder || !is_error);
    router_script_release(script);
    base_builder_fini(&error);
    router_scripts_free(scripts);
    counting_fini(&counting);
    return 0;
}
