#!/bin/sh
# npm runs this after an install in a checkout, which needs no build, and when firedrill is installed from its git URL
# or its folder (including with --global), which does. INIT_CWD is where npm was called.
set -eu
cd "$(dirname "$0")/.."
if [ "${npm_config_global:-}" != true ]; then
  case ${INIT_CWD:-} in "$(pwd -P)" | "$(pwd -P)"/*)
    # Only editors need schema/, so a Node that is too old for this must not fail the install.
    node --input-type=module -e '(await import("./scripts/build/schemas.ts")).writeSchemas(".")' 2>/dev/null ||
      echo 'schema/ was not written; for completion in editors, run: npm run generate' >&2
    exit 0 ;;
  esac
fi
npm run -s build
