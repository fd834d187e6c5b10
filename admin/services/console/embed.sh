#!/bin/bash
# embed.sh FILE... -- prints the C source of admin/services/console/files.h for these files of page/.
set -euo pipefail

echo '#include "admin/services/console/files.h"'
echo 'const struct admin_file admin_console_files[] = {'
for file in "$@"; do
    echo "{\"/${file#*admin/services/console/page/}\", {.size = $(wc -c <"$file"), .data = (const uint8_t[]){"
    od -An -v -tu1 "$file" | sed -E 's/ *([0-9]+)/\1,/g'
    echo '}}},'
done
echo '{0}};'
