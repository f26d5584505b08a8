#!/bin/sh
# Written by Nonet. Fails while this node is drained. The file has the second at which that ends, or "never".
[ -e /var/lib/nonet-drained ] || exit 0
read -r until </var/lib/nonet-drained
[ "$until" != never ] && [ "$(date +%s)" -ge "$until" ]
