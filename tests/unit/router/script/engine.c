#include "tests/unit/router/script/engine.h"

struct counting counting;
struct router_scripts *scripts;

static bool is_ping(const struct base_bytes *args, size_t arg_count)
{
    return arg_count == 1 && base_bytes_equal(args[0], base_bytes_text("ping"));
}

static uint64_t read_fast_clock(void)
{
    static uint64_t now_us;
    return now_us += 1000;
}

static void open_with(uint64_t (*now_us)(void))
{
    struct router_scripts_config config = {.memory_max = MEMORY_MAX,
                                           .cache_size_max = CACHE_SIZE_MAX,
                                           .is_command = is_ping,
                                           .now_us = now_us};
    scripts = router_scripts_new(counting_init(&counting), &config);
}

void engine_open(void)
{
    open_with(NULL);
}

void engine_open_with_clock(void)
{
    open_with(read_fast_clock);
}

void engine_close(void)
{
    router_scripts_free(scripts);
    counting_fini(&counting);
}

struct router_script *load(const char *text)
{
    struct base_builder error = base_builder_empty(&counting.allocator);
    struct router_script *script = router_scripts_load(scripts, base_bytes_text(text), &error);
    cr_assert_not_null(script, "%s: %.*s", text, (int)error.size, error.data);
    return script;
}

struct trial begin_with(const char *text, struct router_script_input input)
{
    struct router_script *script = load(text);
    return (struct trial){.script = script, .run = router_script_run_new(script, &input)};
}

struct trial begin(const char *text)
{
    return begin_with(text, (struct router_script_input){.protocol = 2});
}

enum router_script_state advance(struct trial *trial, const char *reply)
{
    trial->step = router_script_run_step(trial->run, base_bytes_text(reply));
    while (trial->step.state == ROUTER_SCRIPT_YIELDS)
        trial->step = router_script_run_step(trial->run, base_bytes_text(""));
    return trial->step.state;
}

void finish(struct trial *trial)
{
    router_script_run_free(trial->run);
    router_script_release(trial->script);
}

void expect_bytes(struct base_bytes bytes, const char *expected)
{
    cr_expect(base_bytes_equal(bytes, base_bytes_text(expected)), "%.*s is not %s", (int)bytes.size,
              bytes.data, expected);
}

void expect_reply(unsigned protocol, const char *text, struct base_bytes expected)
{
    struct trial trial = begin_with(text, (struct router_script_input){.protocol = protocol});
    cr_assert_eq(advance(&trial, ""), ROUTER_SCRIPT_ENDED, "%s", text);
    struct base_bytes reply = trial.step.reply;
    cr_expect(base_bytes_equal(reply, expected), "%s: %.*s", text, (int)reply.size, reply.data);
    finish(&trial);
}

void expect_part(const char *text, const char *part)
{
    struct trial trial = begin(text);
    cr_assert_eq(advance(&trial, ""), ROUTER_SCRIPT_ENDED, "%s", text);
    struct base_bytes reply = trial.step.reply;
    cr_expect(memmem(reply.data, reply.size, part, strlen(part)), "%s: %.*s", text, (int)reply.size,
              reply.data);
    finish(&trial);
}
