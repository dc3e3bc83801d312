# Pin <commit> below to the commits of firedrill that you have reviewed; third-party actions are already pinned.
#
# A GitHub Action: runs a command that changes something, and reports what the platform went through meanwhile.
#
#   - run: (cd "$(mktemp -d)" && npm install --global git+https://<repository>#<commit>)
#   - uses: <owner>/firedrill/deploy/ci/github/during@<commit>
#     with:
#       env: environments/staging.yaml
#       objective: 'longestOutage: 5s'
#       command: terraform apply -auto-approve -input=false change.tfplan
#
# The commands for an Argo CD sync, which returns before everything is healthy, and for a Helm upgrade:
#
#       command: argocd app sync shop --timeout 600 && argocd app wait shop --health --timeout 600
#       command: helm upgrade shop ./chart --install --wait --timeout 10m
#
# Jobs take turns through the environment's lock and `lock-timeout`. Within one repository, the job can also have
# `concurrency: { group: firedrill-staging, cancel-in-progress: false }`, and a matrix `max-parallel: 1`.
# Set credentials in the job's or this step's `env`, so that the cleanup has them too.
name: firedrill during
description: Runs a command, and fails when it fails or when an SLO breaks meanwhile
inputs:
  command: { description: 'The sh command line that makes the change', required: true }
  env: { description: 'The environment file', required: true }
  env-from: { description: 'The protected branch that the environment file is read from; none for the file in the checkout', default: main }
  objective: { description: 'What must hold for clients, such as longestOutage: 5s; one per line', default: '' }
  probe: { description: 'What to watch, such as http https://shop.example.com/health; one per line. By default what suits the environment', default: '' }
  name: { description: 'The name of these runs, to compare them; derived from the command by default', default: '' }
  allow-protected: { description: "The environment's name, if it is protected", default: '' }
  lock-timeout: { description: 'How long to wait while another job uses the environment, such as 30m; by default this one is refused', default: '' }
  artifact: { description: 'The name of the artifact with the run; GitHub needs it to be unique. By default firedrill-during, with the number of the job in a matrix', default: '' }
  receipts: { description: 'Where receipts are uploaded with the aws CLI, such as s3://drill-receipts: a bucket with Object Lock', default: '' }
  firedrill: { description: 'The firedrill command, installed by an earlier step', default: firedrill }
outputs:
  exit-code: { description: '7 when the command failed and every SLO held', value: '${{ steps.during.outputs.exit-code }}' }
runs:
  using: composite
  steps:
    - id: during
      shell: sh
      env:
        FIREDRILL: ${{ inputs.firedrill }}
        COMMAND: ${{ inputs.command }}
        ENVIRONMENT: ${{ inputs.env }}
        ENV_FROM: ${{ inputs.env-from }}
        OBJECTIVE: ${{ inputs.objective }}
        PROBE: ${{ inputs.probe }}
        NAME: ${{ inputs.name }}
        ALLOW_PROTECTED: ${{ inputs.allow-protected }}
        LOCK_TIMEOUT: ${{ inputs.lock-timeout }}
        ARTIFACT: ${{ inputs.artifact }}
        RECEIPTS: ${{ inputs.receipts }}
        JOB_INDEX: ${{ strategy.job-index }}
        JOB_TOTAL: ${{ strategy.job-total }}
      run: |
        job=''
        if [ "${JOB_TOTAL:-1}" -gt 1 ]; then job=$JOB_INDEX; fi
        echo "artifact=${ARTIFACT:-firedrill-during${job:+-$job}}" >> "$GITHUB_OUTPUT"
        # GitHub doesn't enforce required inputs.
        [ -n "$COMMAND" ] || { echo "set the input command to the command that applies the change" >&2; exit 2; }
        # Files that a pull request committed where results go would be uploaded, and so would everything that a link there points to.
        find runs -type l -delete 2> /dev/null || :
        { git ls-files -z -- runs ':(exclude,glob)runs/*.approval' 2> /dev/null || :; } | xargs -0 rm -rf --
        # An old copy of that branch may lack a new blackout, or have signers or commands that were removed since.
        [ "$ENV_FROM" = none ] || git fetch --quiet origin "+refs/heads/$ENV_FROM:refs/remotes/origin/$ENV_FROM" ||
          { echo "could not fetch $ENV_FROM, which has the environment file; give this step git credentials" >&2; exit 2; }
        set -f; IFS='
        '
        set -- --env "$ENVIRONMENT" --env-from "$ENV_FROM"
        for one in $OBJECTIVE; do set -- "$@" --objective "$one"; done
        for one in $PROBE; do set -- "$@" --probe "$one"; done
        [ -z "$NAME" ] || set -- "$@" --name "$NAME"
        unset IFS
        [ -z "$ALLOW_PROTECTED" ] || set -- "$@" --allow-protected "$ALLOW_PROTECTED"
        [ -z "$LOCK_TIMEOUT" ] || set -- "$@" --lock-timeout "$LOCK_TIMEOUT"
        id=$(date +%s)-$$
        echo "job=$id" >> "$GITHUB_OUTPUT"
        # A cancel signals only this shell, and kills it 10 s later. In the background, firedrill can take longer than that.
        FIREDRILL_JOB=$id $FIREDRILL during "$@" -- sh -e -c "$COMMAND" &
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
        JOB: ${{ steps.during.outputs.job }}
      run: |
        [ -z "$JOB" ] || $FIREDRILL recover --job "$JOB" --yes ${ENVIRONMENT:+--env "$ENVIRONMENT" --env-from "$ENV_FROM"}
    - if: always()
      uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with:
        name: ${{ steps.during.outputs.artifact }}
        path: runs/
