# Pin <commit> below to the commit of firedrill that you have reviewed, and your image to its digest: it has Node, git, and terraform, argocd or helm.
#
# GitLab templates: a change, and what the platform went through meanwhile. The merge request shows the failed command and each SLO.
#
#   include: { project: <group>/firedrill, file: deploy/ci/gitlab-during.yml, ref: <commit> }
#   apply:
#     extends: .firedrill-terraform-apply
#     image: <registry>/terraform-and-node
#     before_script: ['(cd "$(mktemp -d)" && npm install --global --prefix "$CI_PROJECT_DIR.tmp/firedrill" git+https://<repository>#<commit>)']
#     variables: { FIREDRILL_ENV: environments/staging.yaml, FIREDRILL_OBJECTIVE: 'longestOutage: 5s' }
#
# After a cancel, after_script cleans up, possibly in a new container. So install firedrill as above or in the image, and give
# credentials as CI/CD variables. A job's timeout skips after_script: set RUNNER_SCRIPT_TIMEOUT to five minutes less.
# Jobs of one project take turns through resource_group; others through `store:` in the environment file and FIREDRILL_LOCK_TIMEOUT.
.firedrill-during:
  interruptible: false
  # Two changes at once can't be told apart.
  resource_group: firedrill
  variables:
    FIREDRILL: firedrill
    FIREDRILL_ENV: environments/default.yaml
    # The protected branch that the environment file is read from; none for the file in the checkout.
    FIREDRILL_ENV_FROM: main
    FIREDRILL_OBJECTIVE: ''
    FIREDRILL_PROBE: ''
    FIREDRILL_NAME: ''
    # An sh script, which ends at the first command that fails.
    FIREDRILL_COMMAND: ''
    # The environment's name, if it is protected.
    FIREDRILL_ALLOW_PROTECTED: ''
    # How long to wait while another job uses the environment, such as 30m.
    FIREDRILL_LOCK_TIMEOUT: ''
    # Where receipts are uploaded with the aws CLI, such as s3://drill-receipts: a bucket with Object Lock.
    FIREDRILL_RECEIPTS: ''
  script:
    - |
      export PATH="$CI_PROJECT_DIR.tmp/firedrill/bin:$PATH"
      [ -n "$FIREDRILL_COMMAND" ] || { echo "set FIREDRILL_COMMAND to the command that applies the change" >&2; exit 2; }
      # Files that a pull request committed where results go would be uploaded, and so would everything that a link there points to.
      find runs -type l -delete 2> /dev/null || :
      { git ls-files -z -- runs ':(exclude,glob)runs/*.approval' 2> /dev/null || :; } | xargs -0 rm -rf --
      # Otherwise after_script would delete a committed path again, and this job's journals with it.
      git rm -rqf --cached --ignore-unmatch -- runs ':(exclude,glob)runs/*.approval' 2> /dev/null || :
      # A reused workspace may have an old copy of that branch, with signers or commands that were removed since.
      [ "$FIREDRILL_ENV_FROM" = none ] || git fetch --quiet origin "+refs/heads/$FIREDRILL_ENV_FROM:refs/remotes/origin/$FIREDRILL_ENV_FROM" || exit 2
      set -- --env "$FIREDRILL_ENV" --env-from "$FIREDRILL_ENV_FROM"
      [ -z "$FIREDRILL_OBJECTIVE" ] || set -- "$@" --objective "$FIREDRILL_OBJECTIVE"
      [ -z "$FIREDRILL_PROBE" ] || set -- "$@" --probe "$FIREDRILL_PROBE"
      [ -z "$FIREDRILL_NAME" ] || set -- "$@" --name "$FIREDRILL_NAME"
      [ -z "$FIREDRILL_ALLOW_PROTECTED" ] || set -- "$@" --allow-protected "$FIREDRILL_ALLOW_PROTECTED"
      [ -z "$FIREDRILL_LOCK_TIMEOUT" ] || set -- "$@" --lock-timeout "$FIREDRILL_LOCK_TIMEOUT"
      code=0
      FIREDRILL_JOB=$CI_JOB_ID $FIREDRILL during "$@" -- sh -e -c "$FIREDRILL_COMMAND" || code=$?
      # Receipts go to the job log, and to the store if one is named: they show later whether a run was cut or deleted.
      receipts=
      [ ! -d runs ] || receipts=$($FIREDRILL verify --receipts) || [ -z "$FIREDRILL_RECEIPTS" ] || [ "$code" != 0 ] || code=2
      if [ -n "$receipts" ]; then
        echo "$receipts"
        [ -z "$FIREDRILL_RECEIPTS" ] || echo "$receipts" | aws s3 cp - "${FIREDRILL_RECEIPTS%/}/$(echo "$receipts" | tail -n 1).txt" || [ "$code" != 0 ] || code=2
      fi
      [ "$code" = 0 ] || exit "$code"
  after_script:
    - |
      export PATH="$CI_PROJECT_DIR.tmp/firedrill/bin:$PATH"
      # If before_script failed, committed links and journals are still there.
      find runs -type l -delete 2> /dev/null || :
      { git ls-files -z -- runs 2> /dev/null || :; } | xargs -0 rm -rf --
      $FIREDRILL recover --job "$CI_JOB_ID" --yes ${FIREDRILL_ENV:+--env "$FIREDRILL_ENV" --env-from "$FIREDRILL_ENV_FROM"}
  artifacts:
    when: always
    paths: [runs/]
    reports: { junit: runs/*/report.xml }

.firedrill-terraform-apply:
  extends: .firedrill-during
  variables:
    TERRAFORM_PLAN: change.tfplan
    FIREDRILL_COMMAND: terraform apply -auto-approve -input=false "$TERRAFORM_PLAN"

# A sync returns before everything is healthy.
.firedrill-argocd-sync:
  extends: .firedrill-during
  variables:
    ARGOCD_APP: shop
    FIREDRILL_COMMAND: argocd app sync "$ARGOCD_APP" --timeout 600 && argocd app wait "$ARGOCD_APP" --health --timeout 600

.firedrill-helm-upgrade:
  extends: .firedrill-during
  variables:
    HELM_RELEASE: shop
    HELM_CHART: ./chart
    FIREDRILL_COMMAND: helm upgrade "$HELM_RELEASE" "$HELM_CHART" --install --wait --timeout 10m
