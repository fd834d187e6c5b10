/*
 * tests/unit/router/script/engine -- a script engine on a counting allocator, for one test.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_SCRIPT_ENGINE_H
#define TORC_TESTS_UNIT_ROUTER_SCRIPT_ENGINE_H

#include "router/script/script.h"
#include "tests/lib/counting.h"
#include "tests/lib/test_body.h"

enum { MEMORY_MAX = 2 * 1024 * 1024, CACHE_SIZE_MAX = 16 * 1024 };

extern struct counting counting;
extern struct router_scripts *scripts;

void engine_open(void);
/* The clock advances by a millisecond with each reading. */
void engine_open_with_clock(void);
void engine_close(void);
#define ENGINE_TEST(suite, name) TEST_BODY(suite, name, engine_open, engine_close, .timeout = 30)

struct trial {
    struct router_script *script;
    struct router_script_run *run;
    struct router_script_step step;
};

struct router_script *load(const char *text);
/* These make a run without a step. */
struct trial begin_with(const char *text, struct router_script_input input);
struct trial begin(const char *text);
/* Runs to the next stop that is not the end of a slice. */
enum router_script_state advance(struct trial *trial, const char *reply);
void finish(struct trial *trial);

void expect_bytes(struct base_bytes bytes, const char *expected);
void expect_reply(unsigned protocol, const char *text, struct base_bytes expected);
#define REPLIES(text, literal)   expect_reply(2, text, base_bytes_of(literal, sizeof(literal) - 1))
#define REPLIES_3(text, literal) expect_reply(3, text, base_bytes_of(literal, sizeof(literal) - 1))
/* The script ends, and its reply contains `part`. */
void expect_part(const char *text, const char *part);

#endif /* TORC_TESTS_UNIT_ROUTER_SCRIPT_ENGINE_H */
