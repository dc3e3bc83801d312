# Pin <commit> below to the commit of firedrill that you have reviewed, and the image to its digest, with FIREDRILL_IMAGE: node:24.21.0-bookworm@sha256:…
#
# A GitLab template: runs a suite of drills before a change; its test report is shown in the merge request.
#
#   include: { project: <group>/firedrill, file: deploy/ci/gitlab.yml, ref: <commit> }
#   before-terraform:
#     extends: .firedrill-gate
#     before_script: ['(cd "$(mktemp -d)" && npm install --global "$(npm pack --silent git+https://<repository>#<commit>)")']
#     variables: { FIREDRILL_SUITE: gates/etcd.yaml, FIREDRILL_ENV: environments/staging.yaml }
.firedrill-gate:
  image: $FIREDRILL_IMAGE
  interruptible: false
  # Drills of two pipelines at once would be refused by the environment's lock.
  resource_group: firedrill
  variables:
    # It needs Node, sh and git.
    FIREDRILL_IMAGE: docker.io/library/node:24.21.0-bookworm
    GIT_DEPTH: '0'
    FIREDRILL: firedrill
    FIREDRILL_SUITE: gate.yaml
    FIREDRILL_ENV: ''
    # The protected branch that the environment file is read from; none for the file in the checkout.
    FIREDRILL_ENV_FROM: main
    FIREDRILL_BASELINE: ''
    FIREDRILL_REPEAT: ''
    FIREDRILL_WITHIN: ''
    FIREDRILL_CHANGED: ''
    # Where receipts are uploaded with the aws CLI, such as s3://drill-receipts: a bucket with Object Lock.
    FIREDRILL_RECEIPTS: ''
  script:
    - |
      # Files that a pull request committed where results go would be uploaded, and so would everything that a link there points to.
      find runs firedrill-junit.xml -type l -delete 2> /dev/null || :
      { git ls-files -z -- runs firedrill-junit.xml 2> /dev/null || :; } | xargs -0 rm -rf --
      set -- "$FIREDRILL_SUITE" --junit firedrill-junit.xml --yes
      if [ -n "$FIREDRILL_ENV" ]; then
        # A reused workspace may have an old copy of that branch, with signers or commands that were removed since.
        [ "$FIREDRILL_ENV_FROM" = none ] || git fetch --quiet origin "+refs/heads/$FIREDRILL_ENV_FROM:refs/remotes/origin/$FIREDRILL_ENV_FROM" || exit 2
        set -- "$@" --env "$FIREDRILL_ENV" --env-from "$FIREDRILL_ENV_FROM"
      fi
      [ -z "$FIREDRILL_BASELINE" ] || set -- "$@" --baseline "$FIREDRILL_BASELINE"
      [ -z "$FIREDRILL_REPEAT" ] || set -- "$@" --repeat "$FIREDRILL_REPEAT"
      [ -z "$FIREDRILL_WITHIN" ] || set -- "$@" --within "$FIREDRILL_WITHIN"
      [ -z "$FIREDRILL_CHANGED" ] || set -- "$@" --changed "$FIREDRILL_CHANGED"
      [ "${CI_NODE_TOTAL:-1}" = 1 ] || set -- "$@" --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL"
      code=0
      $FIREDRILL gate "$@" || code=$?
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
    - find runs firedrill-junit.xml -type l -delete 2> /dev/null || true
  artifacts:
    when: always
    paths: [runs/]
    reports: { junit: firedrill-junit.xml }
