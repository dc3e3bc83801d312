#!/bin/sh
# `npm start`: sets up what is missing, and runs a drill in the lab.
set -eu
cd "$(dirname "$0")/.."

# The README's `docker run` gives node_modules its own volume, to keep packages built for Linux out of the clone.
# Its `mkdir` keeps Docker from creating that folder as root.
# In a container or under sudo, root writes into somebody else's clone, and only the owner of a report may read it.
give_new_files_to_owner() {
  # A run that needs a human (6) or was killed (137) stays root's, because `recover` only trusts its own user's records.
  case $? in 6 | 137) folders='schema node_modules' ;; *) folders='schema node_modules runs' ;; esac
  for folder in $folders; do
    if [ -d "$folder" ]; then find "$folder" -user 0 -cnewer "$began" -exec chown --no-dereference "$owner" {} +; fi
  done
  rm "$began"
}

launcher='exec'
if [ "$(uname -s)" = Linux ] && [ "$(id -u)" = 0 ] && [ "$(stat -c %u .)" != 0 ]; then
  launcher='' owner=$(stat -c %u:%g .) began=$(mktemp)
  trap give_new_files_to_owner EXIT
  # After Ctrl-C the drill still writes its report, so this script has to outlive it.
  trap : INT
fi

sh scripts/setup.sh
$launcher node cli/main.js run etcd-zone-plus-one "$@"
