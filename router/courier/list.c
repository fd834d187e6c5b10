/*
 * router/courier/list -- the doubly linked lists of requests. state.h decides which list has a request.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"

void router_request_list_append(struct router_request_list *list, struct router_request *request)
{
    TORC_ASSERT(request->next == NULL && request->previous == NULL);
    request->previous = list->last;
    if (list->last != NULL)
        list->last->next = request;
    else
        list->first = request;
    list->last = request;
    list->count++;
}

void router_request_list_remove(struct router_request_list *list, struct router_request *request)
{
    TORC_ASSERT(list->count > 0);
    if (request->previous != NULL)
        request->previous->next = request->next;
    else
        list->first = request->next;
    if (request->next != NULL)
        request->next->previous = request->previous;
    else
        list->last = request->previous;
    request->previous = NULL;
    request->next = NULL;
    list->count--;
}

void router_request_list_put_first(struct router_request_list *list, struct router_request *request)
{
    if (list->first == request)
        return;
    TORC_ASSERT(request->previous != NULL);
    request->previous->next = request->next;
    *(request->next != NULL ? &request->next->previous : &list->last) = request->previous;
    request->previous = NULL;
    request->next = list->first;
    list->first->previous = request;
    list->first = request;
}
