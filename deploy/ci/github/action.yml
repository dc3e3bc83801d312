# Pin <commit> below to the commits of firedrill that you have reviewed; third-party actions are already pinned.
#
# A GitHub Action: runs a suite of drills before a change, with a step summary, and annotations on the SLOs that broke.
#
#   - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
#     with: { fetch-depth: 0 }        # for env-from, baseline: main, and changed
#   - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
#     with: { node-version: 26.15.1, package-manager-cache: false }
#   - run: (cd "$(mktemp -d)" && npm install --global git+https://<repository>#<commit>)
#   - uses: <owner>/firedrill/deploy/ci/github@<commit>
#     with: { suite: gates/etcd.yaml, env: environments/staging.yaml, baseline: main, repeat: 10 }
#
# Jobs take turns through the environment's lock and `lock-timeout`. Within one repository, the job can also have
# `concurrency: { group: firedrill-staging, cancel-in-progress: false }`, and a matrix `max-parallel: 1`.
# Set credentials in the job's or this step's `env`, so that the cleanup has them too. sweep.yml covers lost runners.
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
  change: { description: 'Only the drills that concern this plan as JSON, or these rendered manifests', default: '' }
  previous: { description: 'The manifests before the change', default: '' }
  junit: { description: 'The JUnit file to write', default: firedrill-junit.xml }
  allow-protected: { description: "The environment's name, if it is protected", default: '' }
  lock-timeout: { description: 'How long to wait while another job uses the environment, such as 30m; by default this one is refused', default: '' }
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
        CHANGE: ${{ inputs.change }}
        PREVIOUS: ${{ inputs.previous }}
        JUNIT: ${{ inputs.junit }}
        ALLOW_PROTECTED: ${{ inputs.allow-protected }}
        LOCK_TIMEOUT: ${{ inputs.lock-timeout }}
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
          { git ls-files -z -- "$uploaded" ':(exclude,glob)runs/*.approval' 2> /dev/null || :; } | xargs -0 rm -rf --
        done
        set -- "$SUITE" --junit "$JUNIT" --yes
        if [ -n "$ENVIRONMENT" ]; then
          # An old copy of that branch may lack a new blackout, or have signers or commands that were removed since.
          [ "$ENV_FROM" = none ] || git fetch --quiet origin "+refs/heads/$ENV_FROM:refs/remotes/origin/$ENV_FROM" ||
            { echo "could not fetch $ENV_FROM, which has the environment file; give this step git credentials" >&2; exit 2; }
          set -- "$@" --env "$ENVIRONMENT" --env-from "$ENV_FROM"
        fi
        [ -z "$BASELINE" ] || set -- "$@" --baseline "$BASELINE"
        [ -z "$REPEAT" ] || set -- "$@" --repeat "$REPEAT"
        [ -z "$SHARD" ] || set -- "$@" --shard "$SHARD"
        [ -z "$ONLY" ] || set -- "$@" --only "$ONLY"
        [ -z "$WITHIN" ] || set -- "$@" --within "$WITHIN"
        [ -z "$CHANGED" ] || set -- "$@" --changed "$CHANGED"
        [ -z "$CHANGE" ] || set -- "$@" --change "$CHANGE"
        [ -z "$PREVIOUS" ] || set -- "$@" --previous "$PREVIOUS"
        [ -z "$ALLOW_PROTECTED" ] || set -- "$@" --allow-protected "$ALLOW_PROTECTED"
        [ -z "$LOCK_TIMEOUT" ] || set -- "$@" --lock-timeout "$LOCK_TIMEOUT"
        id=$(date +%s)-$$
        echo "job=$id" >> "$GITHUB_OUTPUT"
        # A cancel signals only this shell, and kills it 10 s later. In the background, firedrill can take longer than that.
        FIREDRILL_JOB=$id $FIREDRILL gate "$@" &
        trap 'trap "" INT TERM HUP; kill -TERM $! || :; cancelled=yes' INT TERM HUP
        code=0 cancelled=
        wait $! || code=$?
        [ -z "$cancelled" ] || wait $! || code=$?
        trap - INT TERM HUP
        # Receipts go to the job log, and to the store if one is named: they show later whether a run was cut or deleted.
        receipts=
        [ ! -d runs ] || receipts=$($FIREDRILL verify --receipts) || [ -z "$RECEIPTS" ] || [ "$code" != 0 ] || code=2
        if [ -n "$receipts" ]; then
          echo "$receipts"
          [ -z "$RECEIPTS" ] || echo "$receipts" | aws s3 cp - "${RECEIPTS%/}/$(echo "$receipts" | tail -n 1).txt" || [ "$code" != 0 ] || code=2
        fi
        echo "exit-code=$code" >> "$GITHUB_OUTPUT"
        exit "$code"
    - name: Stop and undo this job's runs
      if: always()
      shell: sh
      env:
        FIREDRILL: ${{ inputs.firedrill }}
        ENVIRONMENT: ${{ inputs.env }}
        ENV_FROM: ${{ inputs.env-from }}
        JOB: ${{ steps.gate.outputs.job }}
      run: |
        [ -z "$JOB" ] || $FIREDRILL recover --job "$JOB" --yes ${ENVIRONMENT:+--env "$ENVIRONMENT" --env-from "$ENV_FROM"}
    - if: always()
      uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with:
        name: ${{ steps.gate.outputs.artifact }}
        path: |
          runs/
          ${{ inputs.junit }}
