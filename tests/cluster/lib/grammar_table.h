/*
 * tests/cluster/lib/grammar_table -- the grammar of every command in the router's table, as text. Words are
 * literal, except for these:
 *
 *   %k key            %v value            %i integer          %f decimal number
 *   %o bit offset     %r index            %b a bit            %p pattern
 *   %s %m seconds, milliseconds from now  %S %M the same as Unix times
 *   %t %x type and offset of BITFIELD     %d payload of RESTORE
 *   %n database       %l Lua script       %K %F keys of the lane that no %k names: for HyperLogLogs, for floats
 *   %e element        %z score            %c %a bound of scores, of names
 *   %q position       %h count            %C the count of the theme
 *   %y stream id      %Y bound of ids     %N id of a new entry      %w pattern of SORT
 *   %E %H %Z a series of elements, of fields with values, of scores with members; it comes last
 *   {A|B} one of them   ?{A|B} none or one   *{A|B} none to three   +{A|B} one to four
 *
 * A mark names the servers that have a command or an option: @7 is Redis 7.0, @8 is Redis 8.8, @9 is Valkey 9.1,
 * and @89 is both of the last two. The mark is the first word of a row or of an alternative, and the other servers
 * never get that row or alternative. A command may have several rows, such as one for its newer options.
 *
 *   {"delifeq", "@9 %k %v", ...}        {"zrank", "%k %e ?{@89 WITHSCORE}", ...}
 */
#ifndef TORC_TESTS_CLUSTER_LIB_GRAMMAR_TABLE_H
#define TORC_TESTS_CLUSTER_LIB_GRAMMAR_TABLE_H

#include "tests/cluster/lib/grammar.h"

#define TIMES        "EX %s|PX %m|EXAT %S|PXAT %M"
#define ELEMENTS     "{%e|+{%e}|+{%e}|+{%e}|+{%e}|%E}"
#define END          "{LEFT|RIGHT|left|right|LEFT|RIGHT|FOO}"
#define COUNTED_KEYS "{1 %k|2 %k %k|2 %k %k|3 %k %k %k|{0|9|abc|2} %k}"
#define GROUP        "{g|g|g|h}"
/* No command may wait for ever. */
#define TIMEOUT "{0.001|0.001|0.002|1e-3|-1|abc}"
/* Only a scan that takes one step has the same elements in both servers. */
#define SCAN_WORDS                                                                                 \
    "%k {0|0|0|abc} COUNT 100000 ?{MATCH *1*|MATCH m?|MATCH %p|COUNT 0|TYPE set|MATCH}"
/* With ~, the servers agree only if all entries go, or none. */
#define TRIM                                                                                       \
    "{MAXLEN %C|MAXLEN = %q|MINID %y|MINID = %y|MAXLEN ~ 0|MAXLEN ~ 9999 LIMIT %h|MAXLEN 9 LIMIT " \
    "1}"

struct grammar_part {
    const struct grammar *rows;
    size_t count;
};

/* The commands of Redis 7.0. */
extern const struct grammar_part grammar_table;
/* Later commands and options: the expiry of hash fields, streams, and all others. */
extern const struct grammar_part grammar_fields, grammar_streams, grammar_newer;

#endif /* TORC_TESTS_CLUSTER_LIB_GRAMMAR_TABLE_H */
