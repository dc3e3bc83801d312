# Pin <commit> below to the commit of firedrill that you have reviewed, and your image to its digest: it has Node, git, and terraform, argocd or helm.
#
# GitLab templates: a change, and what the platform went through meanwhile. The merge request shows the failed command and each SLO.
#
#   include: { project: <group>/firedrill, file: deploy/ci/gitlab-during.yml, ref: <commit> }
#   apply:
#     extends: .firedrill-terraform-apply
#     image: <registry>/terraform-and-node
#     before_script: ['(cd "$(mktemp -d)" && npm install --global "$(npm pack --silent git+https://<repository>#<commit>)")']
#     variables: { FIREDRILL_ENV: environments/staging.yaml, FIREDRILL_OBJECTIVE: 'longestOutage: 5s' }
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
    # An sh command line.
    FIREDRILL_COMMAND: ''
    # Where receipts are uploaded with the aws CLI, such as s3://drill-receipts: a bucket with Object Lock.
    FIREDRILL_RECEIPTS: ''
  script:
    - |
      # Files that a pull request committed where results go would be uploaded, and so would everything that a link there points to.
      find runs -type l -delete 2> /dev/null || :
      { git ls-files -z -- runs 2> /dev/null || :; } | xargs -0 rm -rf --
      # A reused workspace may have an old copy of that branch, with signers or commands that were removed since.
      [ "$FIREDRILL_ENV_FROM" = none ] || git fetch --quiet origin "+refs/heads/$FIREDRILL_ENV_FROM:refs/remotes/origin/$FIREDRILL_ENV_FROM" || exit 2
      set -- --env "$FIREDRILL_ENV" --env-from "$FIREDRILL_ENV_FROM"
      [ -z "$FIREDRILL_OBJECTIVE" ] || set -- "$@" --objective "$FIREDRILL_OBJECTIVE"
      [ -z "$FIREDRILL_PROBE" ] || set -- "$@" --probe "$FIREDRILL_PROBE"
      [ -z "$FIREDRILL_NAME" ] || set -- "$@" --name "$FIREDRILL_NAME"
      code=0
      $FIREDRILL during "$@" -- sh -c "$FIREDRILL_COMMAND" || code=$?
      # Receipts go to the job log, and to the store if one is named: they show later whether a run was cut or deleted.
      receipts=
      [ ! -d runs ] || receipts=$($FIREDRILL verify --receipts) || [ -z "$FIREDRILL_RECEIPTS" ] || [ "$code" != 0 ] || code=2
      if [ -n "$receipts" ]; then
        echo "$receipts"
        [ -z "$FIREDRILL_RECEIPTS" ] || echo "$receipts" | aws s3 cp - "${FIREDRILL_RECEIPTS%/}/$(echo "$receipts" | tail -n 1).txt" || [ "$code" != 0 ] || code=2
      fi
      [ "$code" = 0 ] || exit "$code"
  # Artifacts are uploaded even if before_script fails and the script never starts.
  after_script:
    - find runs -type l -delete 2> /dev/null || true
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
