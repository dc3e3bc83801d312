# Pin <commit> below to the commits of firedrill that you have reviewed; third-party actions are already pinned.
#
# A GitHub Action: runs a command that changes something, and reports what the platform went through meanwhile.
#
#   - run: (cd "$(mktemp -d)" && npm install --global "$(npm pack --silent git+https://<repository>#<commit>)")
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
name: firedrill during
description: Runs a command, and fails when it fails or when an SLO breaks meanwhile
inputs:
  command: { description: 'The sh command line that makes the change', required: true }
  env: { description: 'The environment file', required: true }
  env-from: { description: 'The protected branch that the environment file is read from; none for the file in the checkout', default: main }
  objective: { description: 'What must hold for clients, such as longestOutage: 5s; one per line', default: '' }
  probe: { description: 'What to watch, such as http https://shop.example.com/health; one per line. By default what suits the environment', default: '' }
  name: { description: 'The name of these runs, to compare them; derived from the command by default', default: '' }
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
        ARTIFACT: ${{ inputs.artifact }}
        RECEIPTS: ${{ inputs.receipts }}
        JOB_INDEX: ${{ strategy.job-index }}
        JOB_TOTAL: ${{ strategy.job-total }}
      run: |
        job=''
        if [ "${JOB_TOTAL:-1}" -gt 1 ]; then job=$JOB_INDEX; fi
        echo "artifact=${ARTIFACT:-firedrill-during${job:+-$job}}" >> "$GITHUB_OUTPUT"
        # Files that a pull request committed where results go would be uploaded, and so would everything that a link there points to.
        find runs -type l -delete 2> /dev/null || :
        { git ls-files -z -- runs 2> /dev/null || :; } | xargs -0 rm -rf --
        # This step may lack the credentials to fetch. Then firedrill uses the local copy of that branch, or refuses.
        [ "$ENV_FROM" = none ] || git fetch --quiet origin "+refs/heads/$ENV_FROM:refs/remotes/origin/$ENV_FROM" || echo "warning: could not fetch $ENV_FROM; its local copy may be out of date" >&2
        set -f; IFS='
        '
        set -- --env "$ENVIRONMENT" --env-from "$ENV_FROM"
        for one in $OBJECTIVE; do set -- "$@" --objective "$one"; done
        for one in $PROBE; do set -- "$@" --probe "$one"; done
        [ -z "$NAME" ] || set -- "$@" --name "$NAME"
        unset IFS
        code=0
        $FIREDRILL during "$@" -- sh -c "$COMMAND" || code=$?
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
        name: ${{ steps.during.outputs.artifact }}
        path: runs/
