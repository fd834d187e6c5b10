/* Commands and options for the expiry of hash fields that came after Redis 7.0. */
#include "tests/cluster/lib/grammar_table.h"
#include "tests/cluster/lib/known.h"

#define FIELDS                                                                                     \
    "{FIELDS 1 %e|FIELDS 2 %e %e|FIELDS 3 %e %e %e|fields 4 %e %e %e %e|FIELDS "                   \
    "{0|-1|abc|2|9999999999} %e}"
#define PAIRS                                                                                      \
    "{FIELDS 1 %e %v|FIELDS 2 %e %e %e %i|FIELDS 3 %e %e %e %e %e %v|FIELDS {0|abc|2} %e %v}"
#define CONDITION "?{NX|XX|GT|LT|nx|NX XX|GT GT}"
/* The clocks of two servers differ. So no two times may be close, or GT and LT would compare by chance. */
#define SECONDS      "{0|-1|abc|100000|9999999999999999}"
#define UNIX_SECONDS "{1|4000000000|4000000001|70368744177|281474976711}"
#define UNIX_MS      "{0|-1|4000000000000|4000000000001|70368744177663|281474976710656}"
#define LIFETIME     "EX " SECONDS "|PX {0|100000000}|EXAT " UNIX_SECONDS "|PXAT " UNIX_MS

static const struct grammar grammars[] = {
    {"hexpire", "@8 %k " SECONDS " ?{NX|XX} " FIELDS, GRAMMAR_SAME, GRAMMAR_ANY},
    {"hexpireat", "@8 %k " UNIX_SECONDS " " CONDITION " " FIELDS " ?{NX|FOO}", GRAMMAR_SAME,
     GRAMMAR_ANY},
    {"hexpiretime", "@8 %k " FIELDS, GRAMMAR_TIME, GRAMMAR_ANY},
    {"hgetdel", "@8 %k " FIELDS, GRAMMAR_SAME, GRAMMAR_ANY},
    {"hgetex", "@8 %k ?{" LIFETIME "|PERSIST|PERSIST EX 1} " FIELDS, GRAMMAR_SAME, GRAMMAR_ANY},
    {"hpersist", "@8 %k " FIELDS, GRAMMAR_SAME, GRAMMAR_ANY},
    {"hpexpire", "@8 %k {0|100000000|abc} ?{NX|XX} " FIELDS, GRAMMAR_SAME, GRAMMAR_ANY},
    {"hpexpireat", "@8 %k " UNIX_MS " " CONDITION " " FIELDS, GRAMMAR_SAME, GRAMMAR_ANY},
    {"hpexpiretime", "@8 %k " FIELDS, GRAMMAR_TIME, GRAMMAR_ANY},
    {"hpttl", "@8 %k " FIELDS, GRAMMAR_TIME, GRAMMAR_ANY},
    {"hsetex", "@8 %k ?{FNX|FXX|FNX FXX} ?{" LIFETIME "|KEEPTTL} " PAIRS, GRAMMAR_SAME,
     GRAMMAR_ANY},
    {"hsetex",
     "@9 %k ?{NX|XX} ?{FNX|FXX} ?{EX 100000|KEEPTTL} {FIELDS 1 %e %v|FIELDS 2 %e %e %e %i}",
     GRAMMAR_SAME, GRAMMAR_EXACT},
    {"httl", "@8 %k " FIELDS, GRAMMAR_TIME, GRAMMAR_ANY},
};

static const struct known knowns[] = {
    {"@8 hpexpire", "*", "-ERR invalid expire time in*", 6e13, false,
     "HPEXPIRE k 253402300799000 FIELDS 1 f"},
};

const struct grammar_part grammar_fields = {grammars, sizeof(grammars) / sizeof(grammars[0])};
const struct known_part known_fields = {knowns, sizeof(knowns) / sizeof(knowns[0])};
