#!/bin/sh
# idle.sh [--if FILE] COMMAND... -- runs the command only in time that others leave idle. Linux may share the processors among
# sessions first, so the whole session gets a low priority too. The caller therefore needs a session of its own.
# With --if, the command keeps its priority unless FILE exists.
if [ "$1" = --if ]; then
    mark=$2
    shift 2
    [ -e "$mark" ] || exec "$@"
fi
{ echo 19 >/proc/self/autogroup; } 2>/dev/null
exec nice -n 19 "$@"
