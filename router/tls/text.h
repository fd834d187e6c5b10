/*
 * router/tls/text -- the size of the texts in which this module says what is wrong.
 */
#ifndef TORC_ROUTER_TLS_TEXT_H
#define TORC_ROUTER_TLS_TEXT_H

enum { TLS_TEXT_SIZE = 1024 };

#endif /* TORC_ROUTER_TLS_TEXT_H */
