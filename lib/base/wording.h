/*
 * lib/base/wording -- puts a text into the words that operators read.
 *
 * The code says "group" for a shard and for the placement group. So do texts that nodes send and
 * that `torc-admin --json` prints, and these must stay as they are: scripts match them, and nodes of
 * earlier versions send them. Operators read "shard" and "shard 0" instead. So such a text is written
 * once, with "group", and is reworded where it is shown to people. A text that only people read says
 * "shard" itself.
 */
#ifndef TORC_LIB_BASE_WORDING_H
#define TORC_LIB_BASE_WORDING_H

/*
 * Returns the text for operators, in which a "first map" is an "initial configuration". The caller frees it.
 *
 * "group" changes only before a number or after a word such as "the" or "its". So the word stays in
 * names that a text quotes: paths, host names, and `group=3`.
 */
char *base_wording_for_operators(const char *text);

#endif /* TORC_LIB_BASE_WORDING_H */
