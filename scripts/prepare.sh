#!/bin/sh
# npm runs this after an install in a checkout, which needs no build, and when firedrill is installed from its git URL
# or its folder (including with --global), which does. INIT_CWD is where npm was called.
set -eu
cd "$(dirname "$0")/.."
if [ "${npm_config_global:-}" != true ]; then
  case ${INIT_CWD:-} in "$(pwd -P)" | "$(pwd -P)"/*)
    # npm's install inside its temporary clone of a git URL, which it goes on to pack.
    [ -z "${_PACOTE_NO_PREPARE_:-}" ] || exit 0
    # Only editors need schema/, so a Node that is too old for this must not fail the install.
    node --input-type=module -e '(await import("./scripts/build/schemas.ts")).writeSchemas(".")' 2>/dev/null ||
      echo 'schema/ was not written; for completion in editors, run: npm run generate' >&2
    exit 0 ;;
  esac
else
  # For a git URL, npm first installs inside a temporary clone. That inherits --global (npm/cli#8440), so it fetches no
  # packages, and only links the destination to the clone. npm calls this script again when it packs the clone.
  [ -z "${_PACOTE_NO_PREPARE_:-}" ] || exit 0
  destination=${npm_config_global_prefix:-}/lib/node_modules/firedrill
  case $(pwd -P) in */git-clone*)
    if [ -L "$destination" ] && [ "$destination" -ef . ]; then rm "$destination" && mkdir "$destination"; fi ;;
  esac
  [ -d node_modules ] || npm ci --global=false --prefix . --include=dev --prefer-offline --no-audit --ignore-scripts
fi
npm run -s --global=false --prefix . build
