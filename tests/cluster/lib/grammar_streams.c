/* Commands and options for streams that came after Redis 7.0. */
#include "tests/cluster/lib/grammar_table.h"
#include "tests/cluster/lib/known.h"

#define IDS    "{IDS 1 %y|IDS 2 %y %y|ids 4 %y %y %y %y|IDS 3 %y %y %y|IDS {0|abc|2} %y}"
#define POLICY "{KEEPREF|DELREF|DELREF|ACKED|acked}"
/* With ~, Redis looks at whole nodes for acknowledged entries. */
#define EXACT_TRIM "{MAXLEN %C|MAXLEN = %q|MAXLEN %h|MINID %y|MINID = %y}"
/* An idempotent producer needs an id from the clock, which differs between servers. So only errors are compared
 * here, and tests/cluster/router/streams compares the rest. */
#define BAD_IDMP "{IDMP p i %y|IDMPAUTO p %N|IDMP p i IDMPAUTO p %y|IDMP %v %v 1}"

static const struct grammar grammars[] = {
    {"xackdel", "@8 %k " GROUP " ?" POLICY " " IDS " ?{?" POLICY "}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"xadd",
     "@8 %k {" POLICY " ?{" EXACT_TRIM "} %N|" EXACT_TRIM " " POLICY " %N|" BAD_IDMP "} %e %v",
     GRAMMAR_SAME, GRAMMAR_ANY},
    {"xcfgset", "@8 %k *{IDMP-DURATION {%h|86400|86401}|IDMP-MAXSIZE {%h|10000|10001}}",
     GRAMMAR_SAME, GRAMMAR_ANY},
    {"xdelex", "@8 %k ?" POLICY " " IDS " ?{?" POLICY "}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"xidmprecord", "@8 %k p i {99999999|abc}", GRAMMAR_SAME, GRAMMAR_EXACT},
    {"xnack", "@8 %k " GROUP " {SILENT|FAIL|fail|FATAL} ?{FORCE} " IDS " *{FORCE|RETRYCOUNT %h}",
     GRAMMAR_SAME, GRAMMAR_ANY},
    /* Valkey finds nothing for + if the last id belongs to no entry. */
    {"xread", "@8 ?{COUNT %h|BLOCK 1} STREAMS {%k +|%k %k + %y}", GRAMMAR_SAME, GRAMMAR_ANY},
    /* Only released entries are so idle. The order of others depends on the clock. */
    {"xreadgroup",
     "@8 GROUP " GROUP
     " {u|v|w} CLAIM {9999999999999|9999999999999|1000000000000|-1|abc} ?{COUNT %h|COUNT %h NOACK} "
     "STREAMS {%k >|%k >|%k >|%k %y|%k %k > >|%k +}",
     GRAMMAR_STREAM, GRAMMAR_ANY},
    {"xtrim", "@8 %k {" EXACT_TRIM " " POLICY "|" POLICY " " EXACT_TRIM " ?{?" POLICY "}}",
     GRAMMAR_SAME, GRAMMAR_ANY},
};

/* Entries that one XCLAIM has given the same old time. torc claims them in the order of their ids. */
#define TWO_OLD_ENTRIES "*:1????????????\r*:1????????????\r*"

static const struct known knowns[] = {
    {"@8 xreadgroup", TWO_OLD_ENTRIES, TWO_OLD_ENTRIES, 1e12, false,
     "XADD k 1 f v\nXADD k 2 f v\nXGROUP CREATE k g $\nXCLAIM k g u 0 2 1 TIME 5 FORCE\n"
     "XREADGROUP GROUP g v CLAIM 1000000000000 STREAMS k >"},
};

const struct grammar_part grammar_streams = {grammars, sizeof(grammars) / sizeof(grammars[0])};
const struct known_part known_streams = {knowns, sizeof(knowns) / sizeof(knowns[0])};
