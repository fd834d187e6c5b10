/* Loads libraries of functions. */
#include <ctype.h>
#include <utlist.h>

#include "lib/base/hash.h"
#include "router/script/script_int.h"

/* The top level cannot stop for other clients, so it is short. Counted work gives all routers the same
 * verdict. The clock only catches instructions that are far slower than they count. */
enum { WORK_MAX = 2000000, TIME_MAX_US = 500000 };

bool router_library_name_is_valid(struct base_bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        if (!isalnum(name.data[i]) && name.data[i] != '_')
            return false;
    }
    return name.size > 0;
}

bool router_function_is_called(const struct router_function *function, struct base_bytes name)
{
    if (name.size != function->name.size)
        return false;
    for (size_t i = name.size; i > 0; i--) { /* The names of a library often begin alike. */
        if (tolower(name.data[i - 1]) != tolower(function->name.data[i - 1]))
            return false;
    }
    return true;
}

uint64_t router_function_name_hash(struct base_bytes name)
{
    uint8_t lower[64];
    size_t size = name.size < sizeof(lower) ? name.size : sizeof(lower);
    for (size_t i = 0; i < size; i++)
        lower[i] = (uint8_t)tolower(name.data[name.size - size + i]);
    return base_hash_seeded(base_bytes_of(lower, size), name.size);
}

static uint64_t now_us(const struct router_scripts *scripts)
{
    return scripts->config.now_us != NULL ? scripts->config.now_us() : 0;
}

static void functions_drop(const struct base_allocator *allocator, struct router_library *library)
{
    while (library->function_count > 0) {
        struct router_function *function = &library->functions[--library->function_count];
        base_builder_fini(&function->name);
        base_builder_fini(&function->description);
    }
    base_array_free(allocator, library->functions, &library->function_capacity,
                    sizeof(*library->functions));
    library->functions = NULL;
}

static void functions_list(struct router_script *script)
{
    struct router_library *library = script->library;
    struct router_script_run *run =
        router_script_run_new(script, &(struct router_script_input){.protocol = 2});
    uint64_t until_us = now_us(script->scripts) + TIME_MAX_US;
    struct router_script_step step;
    do {
        step = router_script_run_step(run, base_bytes_of(NULL, 0));
        library->work = run->earlier_work + run->work;
    } while (step.state == ROUTER_SCRIPT_YIELDS && library->work <= WORK_MAX &&
             now_us(script->scripts) < until_us);
    library->may_load_later = step.state != ROUTER_SCRIPT_ENDED && library->work <= WORK_MAX;
    if (step.state == ROUTER_SCRIPT_YIELDS)
        base_builder_text(&library->failure,
                          "ERR Error registering functions: ERR FUNCTION LOAD timeout");
    else if (step.reply.data[0] == '-')
        base_builder_append(&library->failure,
                            base_bytes_of(step.reply.data + 1, step.reply.size - strlen("-\r\n")));
    else if (library->function_count == 0)
        base_builder_text(&library->failure, "ERR No functions registered");
    router_script_run_free(run);
    if (library->failure.size > 0)
        functions_drop(script->scripts->allocator, library);
}

struct router_script *router_scripts_load_library(struct router_scripts *scripts,
                                                  struct base_bytes text)
{
    struct base_builder empty = base_builder_empty(scripts->allocator);
    struct router_script *script;
    for (script = scripts->libraries; script != NULL; script = script->next) {
        if (!script->library->may_load_later &&
            base_bytes_equal(base_builder_bytes(&script->library->text), text))
            return router_script_hold(script);
    }
    struct router_library *library = base_alloc(scripts->allocator, sizeof(*library));
    *library = (struct router_library){.name = empty, .text = empty, .failure = empty};
    base_builder_append(&library->text, text);
    script = base_alloc(scripts->allocator, sizeof(*script));
    *script = (struct router_script){.scripts = scripts,
                                     .reference_count = 1,
                                     .serial = ++scripts->serial_last,
                                     .bytecode = empty,
                                     .text = empty,
                                     .library = library};
    DL_APPEND(scripts->libraries, script);
    if (router_library_read_shebang(&text, &library->failure, &library->name) &&
        router_script_compile(text, true /* is_library */, &script->bytecode, &library->failure))
        functions_list(script);
    return script;
}

void router_library_free(struct router_script *script)
{
    struct router_library *library = script->library;
    DL_DELETE(script->scripts->libraries, script);
    functions_drop(script->scripts->allocator, library);
    base_builder_fini(&library->name);
    base_builder_fini(&library->text);
    base_builder_fini(&library->failure);
    base_free(script->scripts->allocator, library, sizeof(*library));
}

const struct router_library *router_script_library(const struct router_script *script)
{
    return script->library;
}
