#!/bin/sh
# Starts a region's runtime. It must survive a write that the limit of a file's size refuses: `meridian chaos disk-full:REGION` sets that
# limit to 0, so that writes fail as on a full disk. By default, the signal ends the process. Node cannot start a process that ignores it.
trap '' XFSZ
exec "$MERIDIAN_RUNTIME" "$@"
