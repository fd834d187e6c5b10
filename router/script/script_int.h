/*
 * router/script/script_int -- the state that the files of the engine share.
 */
#ifndef TORC_ROUTER_SCRIPT_SCRIPT_INT_H
#define TORC_ROUTER_SCRIPT_SCRIPT_INT_H

#include "lib/base/hash_table.h"
#include "router/script/fiber.h"
#include "router/script/library_int.h"
#include "router/script/script.h"

enum {
    /* Bytes of each interpreter that do not count against memory_max. */
    ROUTER_VM_ALLOWANCE = 256 * 1024,
    ROUTER_VM_LOADED_MAX = 16,
};

/* Indices in Lua's registry. */
enum {
    ROUTER_VM_GLOBALS = 1, /* The writable table behind _G. */
    ROUTER_VM_THREAD,
    ROUTER_VM_LIBRARY_GLOBALS, /* The globals that the top level of a library sees. */
    ROUTER_VM_CALLBACK,        /* The function that it has registered for this run. */
    ROUTER_VM_LOADED,          /* The first of ROUTER_VM_LOADED_MAX functions. */
};

struct router_scripts {
    const struct base_allocator *allocator;
    struct router_scripts_config config;
    struct base_hash_table by_sha;
    struct router_script *by_use; /* The least recently used script is first. */
    size_t cache_size;
    struct router_script *libraries; /* The list holds no references. */
    uint64_t serial_last;
    char version[sizeof("999.999.999")];
    uint32_t version_changes;
    struct router_vm *busy, *spare;
    size_t spare_count;
    size_t heap_size;    /* Bytes of all interpreters. */
    size_t charged_size; /* The same without their allowances. */
};

struct router_script {
    struct router_scripts *scripts;
    size_t reference_count; /* The cache holds one. */
    uint64_t serial;        /* From 1. */
    char sha[ROUTER_SCRIPT_SHA_SIZE + 1];
    enum router_script_access access;
    struct base_builder bytecode;
    struct base_builder text; /* For SCRIPT SHOW. A library has its own. */
    struct router_script_note note;
    struct router_library *library;
    struct router_script *prev, *next;
};

/* An interpreter with its heap and its C stack. It serves one run at a time. */
struct router_vm {
    struct router_scripts *scripts;
    struct router_vm *prev, *next;
    struct router_fiber *fiber;
    struct router_script_run *run; /* NULL: it is spare. */
    uint32_t version_changes;      /* The count of `scripts` when `lua` started. */
    bool is_running;
    bool is_registering; /* Its globals are those for the top level of a library. */

    lua_State *lua;     /* NULL: not started, or wiped. */
    lua_State *thread;  /* Scripts run here, so that a stopped one can be left to the collector. */
    lua_State *current; /* `thread`, or a coroutine of the script. */
    uint64_t loaded[ROUTER_VM_LOADED_MAX]; /* Serials of the scripts in the registry. */
    struct router_json_settings json;

    struct base_allocator heap;
    struct router_block *blocks;
    size_t heap_size;
    struct base_builder out; /* The arguments or the reply of the last step. */
    struct base_builder scratch;
};

struct router_script_run {
    struct router_script *script;
    struct router_script_input input;
    struct router_vm *vm;           /* NULL before the first step. */
    struct router_script_step step; /* The last one. */
    struct base_bytes reply;        /* The caller's, during a step. */
    unsigned protocol;              /* Set by redis.setresp. */
    uint64_t random_state;

    size_t work;             /* Units since the slice began. */
    size_t earlier_work;     /* Units of all earlier slices. */
    size_t instruction_cost; /* Units. */
    uint64_t busy_us;        /* Running time since the slice began, if there is a clock. */
    uint64_t clock_us;       /* Its last reading. */
    uint64_t total_us;       /* Running time until that reading, for os.clock. */

    size_t checked_size; /* The heap's smallest size since the last check of the limit. */
    bool is_collected;   /* It has not run since its garbage was collected. */
};

static inline struct router_vm *router_vm_of(lua_State *lua)
{
    void *vm;
    lua_getallocf(lua, &vm);
    return vm;
}

/* ---- vm.c ---- */

/* Gives a run a spare or new interpreter. NULL: the system has no stack for it. */
struct router_vm *router_vm_take(struct router_script_run *run, void (*body)(void *vm));
/* Drops the values of a run that will not go on. Keeps `out`. */
void router_vm_clean(struct router_vm *vm);
void router_vm_give_back(struct router_vm *vm);
void router_vm_free_spares(struct router_scripts *scripts);

/* ---- heap.c ---- */

/* The allocator of an interpreter, for Lua and for buffers. */
void *router_vm_resize(void *context, void *old, size_t old_size, size_t size);
/* Frees Lua's state without calling Lua, so the state need not be consistent. Keeps `out`. */
void router_vm_wipe(struct router_vm *vm);

/* ---- intern.c ---- */

/* Aborts unless the Lua library has the structures that intern.c expects, and calls it. */
void router_lua_check_interning(lua_State *lua);

/* ---- memory_limit.c ---- */

/* Fails the running run if a block cannot fit, however much of the heap is garbage. */
void router_vm_check_block(struct router_vm *vm, size_t size);
bool router_vm_is_over_limit(const struct router_vm *vm);
/* Collects garbage, and fails the largest runs until the others fit. */
void router_vm_enforce_limit(struct router_vm *vm);

/* ---- slice.c ---- */

/* Fills the table on top of the stack. Of the library `os`, scripts have only `clock`. */
void router_lua_open_os(lua_State *lua);
/* Runs the fiber to its next stop. */
void router_vm_resume(struct router_vm *vm);
/* Counts the work of an allocation. Never stops the run. */
void router_vm_count_block(struct router_vm *vm, size_t old_size, size_t size);

/* ---- run.c ---- */

/* Returns `step` to the caller. Comes back at the next step, if there is one. */
void router_vm_stop(struct router_vm *vm, struct router_script_step step);

/* ---- functions.c, register.c ---- */

#define ROUTER_LIBRARY_BAD_NAME                                                                    \
    "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least " \
    "one character long"

bool router_library_name_is_valid(struct base_bytes name);
void router_library_free(struct router_script *script);
void router_vm_set_registering(struct router_vm *vm, bool is_registering);
/* Pops a library and runs its top level. Pushes the function that the run wants, or else an error's text.
 * Returns Lua's status. */
int router_vm_register(struct router_vm *vm);

/* ---- sandbox.c, numbers.c ---- */

void router_lua_open_sandbox(lua_State *lua);
/* Makes ROUTER_VM_LIBRARY_GLOBALS. They have only a `redis`, whose fields `open` sets. */
void router_lua_open_library_globals(lua_State *lua, void (*open)(lua_State *lua));
void router_lua_seed(struct router_script_run *run, uint32_t seed);

/* ---- shebang.c, compile.c. False: an error was appended. ---- */

/* Removes a first line "#!..." from *text, but not its line end. */
bool router_script_read_shebang(struct base_bytes *text, struct base_builder *error,
                                enum router_script_access *ret_access);
/* The same for a library, which must have the line. */
bool router_library_read_shebang(struct base_bytes *text, struct base_builder *error,
                                 struct base_builder *name);
bool router_script_compile(struct base_bytes text, bool is_library, struct base_builder *bytecode,
                           struct base_builder *error);

/* ---- from_resp.c, to_resp.c ---- */

/* Pushes the value of a reply. Raises an error if the reply is malformed. */
void router_lua_push_reply(lua_State *lua, struct base_bytes reply);
/* Pushes {err = text}. A text of one word gets the code ERR. */
void router_lua_push_error(lua_State *lua, const char *text);
/* Pops a value, and appends its reply to `out`. Runs no code of the script, and raises no error. */
void router_lua_write_reply(lua_State *lua);

#endif /* TORC_ROUTER_SCRIPT_SCRIPT_INT_H */
