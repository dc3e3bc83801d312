# Pin <commit> below to the commits of firedrill that you have reviewed; third-party actions are already pinned.
#
# A GitHub Action: runs a suite of drills before a change, with a step summary, and annotations on the SLOs that broke.
#
#   - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
#     with: { fetch-depth: 0 }        # for env-from, baseline: main, and changed
#   - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
#     with: { node-version: 24.21.0 }
#   - run: (cd "$(mktemp -d)" && npm install --global "$(npm pack --silent git+https://<repository>#<commit>)")
#   - uses: <owner>/firedrill/deploy/ci/github@<commit>
#     with: { suite: gates/etcd.yaml, env: environments/staging.yaml, baseline: main, repeat: 10 }
name: firedrill gate
description: Runs a suite of drills, and fails when an SLO breaks or recovery became slower
inputs:
  suite: { description: 'The suite, or the name of a drill', required: true }
  env: { description: 'The environment file; a temporary lab is used by default', default: '' }
  env-from: { description: 'The protected branch that the environment file is read from; none for the file in the checkout', default: main }
  baseline: { description: 'What recovery is compared with: a file, a folder, or main', default: '' }
  repeat: { description: "How many times each drill is run, overriding the suite", default: '' }
  shard: { description: 'Run one part of the drills, such as 2/4 for the second of four', default: '' }
  only: { description: 'Only drills with this tag', default: '' }
  within: { description: 'The time limit for the whole gate, such as 90m', default: '' }
  changed: { description: 'Only the drills for the files changed in this git range, such as origin/main...HEAD', default: '' }
  junit: { description: 'The JUnit file to write', default: firedrill-junit.xml }
  artifact: { description: 'The name of the artifact with the runs; GitHub needs it to be unique. By default firedrill-runs, with the shard or the number of the job in a matrix', default: '' }
  receipts: { description: 'Where receipts are uploaded with the aws CLI, such as s3://drill-receipts: a bucket with Object Lock', default: '' }
  firedrill: { description: 'The firedrill command, installed by an earlier step', default: firedrill }
outputs:
  exit-code: { description: "The gate's exit code: the worst of all drills", value: '${{ steps.gate.outputs.exit-code }}' }
runs:
  using: composite
  steps:
    - id: gate
      shell: sh
      env:
        FIREDRILL: ${{ inputs.firedrill }}
        SUITE: ${{ inputs.suite }}
        ENVIRONMENT: ${{ inputs.env }}
        ENV_FROM: ${{ inputs.env-from }}
        BASELINE: ${{ inputs.baseline }}
        REPEAT: ${{ inputs.repeat }}
        SHARD: ${{ inputs.shard }}
        ONLY: ${{ inputs.only }}
        WITHIN: ${{ inputs.within }}
        CHANGED: ${{ inputs.changed }}
        JUNIT: ${{ inputs.junit }}
        ARTIFACT: ${{ inputs.artifact }}
        RECEIPTS: ${{ inputs.receipts }}
        JOB_INDEX: ${{ strategy.job-index }}
        JOB_TOTAL: ${{ strategy.job-total }}
      run: |
        shard=$(printf %s "$SHARD" | sed 's|/|-of-|')
        # In a matrix of shards only, the shard is enough to tell the jobs apart.
        job=''
        if [ "${JOB_TOTAL:-1}" -gt 1 ] && [ "$JOB_TOTAL" != "${SHARD#*/}" ]; then job=$JOB_INDEX; fi
        echo "artifact=${ARTIFACT:-firedrill-runs${shard:+-$shard}${job:+-$job}}" >> "$GITHUB_OUTPUT"
        # Files that a pull request committed where results go would be uploaded, and so would everything that a link there points to.
        for uploaded in runs "${JUNIT#"$PWD"/}"; do
          case $uploaded in /* | ../*) continue ;; esac
          above=$uploaded
          while [ "$above" != . ]; do [ ! -L "$above" ] || rm -- "$above"; above=$(dirname -- "$above"); done
          find "./$uploaded" -type l -delete 2> /dev/null || :
          { git ls-files -z -- "$uploaded" 2> /dev/null || :; } | xargs -0 rm -rf --
        done
        set -- "$SUITE" --junit "$JUNIT" --yes
        if [ -n "$ENVIRONMENT" ]; then
          # This step may lack the credentials to fetch. Then firedrill uses the local copy of that branch, or refuses.
          [ "$ENV_FROM" = none ] || git fetch --quiet origin "+refs/heads/$ENV_FROM:refs/remotes/origin/$ENV_FROM" || echo "warning: could not fetch $ENV_FROM; its local copy may be out of date" >&2
          set -- "$@" --env "$ENVIRONMENT" --env-from "$ENV_FROM"
        fi
        [ -z "$BASELINE" ] || set -- "$@" --baseline "$BASELINE"
        [ -z "$REPEAT" ] || set -- "$@" --repeat "$REPEAT"
        [ -z "$SHARD" ] || set -- "$@" --shard "$SHARD"
        [ -z "$ONLY" ] || set -- "$@" --only "$ONLY"
        [ -z "$WITHIN" ] || set -- "$@" --within "$WITHIN"
        [ -z "$CHANGED" ] || set -- "$@" --changed "$CHANGED"
        code=0
        $FIREDRILL gate "$@" || code=$?
        # Receipts go to the job log, and to the store if one is named: they show later whether a run was cut or deleted.
        receipts=
        [ ! -d runs ] || receipts=$($FIREDRILL verify --receipts) || [ -z "$RECEIPTS" ] || [ "$code" != 0 ] || code=2
        if [ -n "$receipts" ]; then
          echo "$receipts"
          [ -z "$RECEIPTS" ] || echo "$receipts" | aws s3 cp - "${RECEIPTS%/}/$(echo "$receipts" | tail -n 1).txt" || [ "$code" != 0 ] || code=2
        fi
        echo "exit-code=$code" >> "$GITHUB_OUTPUT"
        exit "$code"
    - if: always()
      uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
      with:
        name: ${{ steps.gate.outputs.artifact }}
        path: |
          runs/
          ${{ inputs.junit }}
