/* Commands and options for strings, sorted sets and the server that came after Redis 7.0. */
#include "tests/cluster/lib/grammar_table.h"
#include "tests/cluster/lib/known.h"

/* Few values, so that comparisons often hold. The digests are those of "v" and of the empty string. */
#define VALUE  "{v|v|w|%v}"
#define DIGEST "{f7042be43fb80714|F7042BE43FB80714|2d06800538d394c2|0123456789abcdef}"
#define UNLESS "IFNE " VALUE "|IFDEQ " DIGEST "|IFDNE " DIGEST
#define PAIRS  "{1 %k %v|2 %k %v %k %v|2 %k %v %k %v|3 %k %v %k %v %k %v|{0|-1|9|abc} %k %v}"
#define BOUND  "{-5|0|3|10|100|%i}"
/* Sums of these are exact in binary. */
#define HALVES "{0.5|-1.5|2.25|10|-7|abc|inf|-inf}"
#define CAPPED "?{SATURATE} ?{" TIMES "|EX %s ENX|PX %m ENX|PERSIST|ENX|PERSIST ENX|FOO}"
#define SUMMED "{2 %k %k|3 %k %k %k|2 %k %k WEIGHTS %c %z} AGGREGATE {COUNT|count}"
#define POLYGON                                                                                    \
    "BYPOLYGON {3 11 47 15 47 13 54|4 12 51 14 51 14 53 12 53|5 11 47 14 47 14 53 13 50 11 53|"    \
    "2 1 1 2 2|3 1 1 2 2 181 0|3 1 1 2 2 3 abc|abc 1 1 2 2 3 3}"
#define FILTERS                                                                                    \
    "*{MAXAGE {0|abc|5}|@9 IDLE {0|abc|5}|@9 FLAGS {e|Q}|@9 DB {0|99|abc}|@9 NAME %v|"             \
    "@9 NOT-DB {0|-1|abc}|@9 NOT-FLAGS {e|Q}|@9 CAPA {r|x}|@9 NOT-CAPA {r|x}|@9 IP 1.1.1.1|"       \
    "@9 NOT-TYPE {primary|foo}|@9 NOT-USER nobody|@9 NOT-ID {0|7 8}|@9 LIB-NAME %v}"
#define LOG "{SLOW|large-request|LARGE-REPLY|FOO}"

static const struct grammar grammars[] = {
    {"bitop", "@8 {DIFF|DIFF1|ANDOR|ONE|one} %k +{%k}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"client|capa", "@9 +{redirect|FOO}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"client|kill", "@89 ID 99999999 " FILTERS, GRAMMAR_SAME, GRAMMAR_EXACT},
    {"client|list", "@9 ID 99999999 SKIPME no " FILTERS, GRAMMAR_SAME, GRAMMAR_EXACT},
    {"client|no-touch", "@89 {ON|OFF|off|FOO}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"commandlog", "@9 ?{FOO}", GRAMMAR_SAME, GRAMMAR_EXACT},
    {"commandlog|get", "@9 {-2|abc|-1|0|5} " LOG, GRAMMAR_ERRORS, GRAMMAR_ANY},
    {"commandlog|help", "@9", GRAMMAR_ERRORS, GRAMMAR_ANY},
    {"commandlog|len", "@9 " LOG, GRAMMAR_ERRORS, GRAMMAR_ANY},
    {"commandlog|reset", "@9 " LOG, GRAMMAR_SAME, GRAMMAR_ANY},
    {"delex", "@8 %k ?{IFEQ " VALUE "|" UNLESS "|IFDEQ abc|FOO v|IFEQ}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"delifeq", "@9 %k " VALUE, GRAMMAR_SAME, GRAMMAR_ANY},
    {"digest", "@8 %k", GRAMMAR_SAME, GRAMMAR_ANY},
    {"geosearch", "@9 %k " POLYGON " *{ASC|DESC|WITHDIST|WITHHASH|COUNT 99999|FROMLONLAT 1 1}",
     GRAMMAR_UNORDERED, GRAMMAR_ANY},
    {"geosearchstore", "@9 %k %k " POLYGON " ?{DESC|WITHDIST}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"hscan", "@89 " SCAN_WORDS " NOVALUES", GRAMMAR_UNORDERED, GRAMMAR_ANY},
    {"increx", "@8 %k ?{BYINT " BOUND "} ?{LBOUND " BOUND "} ?{UBOUND " BOUND "} " CAPPED,
     GRAMMAR_SAME, GRAMMAR_ANY},
    {"increx",
     "@8 %F BYFLOAT " HALVES " ?{LBOUND {-1.5|2|abc|-inf}} ?{UBOUND {2.25|0|abc|inf}} " CAPPED,
     GRAMMAR_SAME, GRAMMAR_EXACT},
    {"lolwut", "?{VERSION 1|VERSION abc}", GRAMMAR_ERRORS, GRAMMAR_EXACT},
    {"msetex", "@89 " PAIRS " *{NX|XX|KEEPTTL|" TIMES "|GET}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"pubsub|shardchannels", "?{%p}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"pubsub|shardnumsub", "*{%k}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"script|show", "@9 {abc|e0e1f9fabfc9d4800c877a703b823ac0578ff8db}", GRAMMAR_SAME,
     GRAMMAR_ALONE},
    /* Redis sends two replies for GET with a digest of a wrong size. */
    {"set", "@89 %k " VALUE " {IFEQ " VALUE "|@8 {" UNLESS "}} *{GET|KEEPTTL|" TIMES "}",
     GRAMMAR_SAME, GRAMMAR_EXACT},
    {"set", "@8 %k " VALUE " ?{NX|XX|IFEQ v} {IFDEQ|IFDNE} abc", GRAMMAR_SAME, GRAMMAR_EXACT},
    {"spublish", "%k %v", GRAMMAR_SAME, GRAMMAR_ANY},
    {"ssubscribe", "it has several replies, as SUBSCRIBE has", GRAMMAR_SAME, GRAMMAR_NEVER},
    {"sunsubscribe", "it has several replies, as SUBSCRIBE has", GRAMMAR_SAME, GRAMMAR_NEVER},
    {"waitaof", "@89 {abc 0 0|2 0 0|0 -1 0|0 abc 0|0 0 -1|0 0 abc}", GRAMMAR_SAME, GRAMMAR_EXACT},
    {"zinter", "@8 " SUMMED " WITHSCORES", GRAMMAR_SAME, GRAMMAR_ANY},
    {"zrank", "@89 %k %e {WITHSCORE|withscore|FOO}", GRAMMAR_SAME, GRAMMAR_ANY},
    {"zrevrank", "@89 %k %e WITHSCORE", GRAMMAR_SAME, GRAMMAR_ANY},
    {"zscan", "@9 " SCAN_WORDS " {NOSCORES|NOSCORES|NOVALUES}", GRAMMAR_UNORDERED, GRAMMAR_ANY},
    {"zunionstore", "@8 %k " SUMMED, GRAMMAR_SAME, GRAMMAR_ANY},
};

static const struct known knowns[] = {
    {"@89 bitcount", "-WRONGTYPE *", "-ERR syntax error*", 0, true,
     "SADD k 1\nBITCOUNT k -1 -16 FOO"},
    {"@78 bitcount", "*", "-ERR syntax error*", 0, true, "SET k v\nBITCOUNT k 0"},
    {"@7 z?(rev)rank", "*", "-ERR *rong number of arg*", 0, false, "ZRANK k m FOO"},
    {"@9 msetex", "-ERR invalid numkeys value*", "-ERR invalid numkeys value or*", 0, true,
     "MSETEX 0 k v"},
    {"@9 msetex", "-ERR wrong number of key-value*", "-ERR syntax error*", 0, true, "MSETEX 2 k v"},
};

const struct grammar_part grammar_newer = {grammars, sizeof(grammars) / sizeof(grammars[0])};
const struct known_part known_newer = {knowns, sizeof(knowns) / sizeof(knowns[0])};
