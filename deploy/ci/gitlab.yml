# Pin <commit> below to the commit of firedrill that you have reviewed, and the image to its digest, with FIREDRILL_IMAGE: node:26.15.1-bookworm@sha256:…
#
# A GitLab template: runs a suite of drills before a change; its test report is shown in the merge request.
#
#   include: { project: <group>/firedrill, file: deploy/ci/gitlab.yml, ref: <commit> }
#   before-terraform:
#     extends: .firedrill-gate
#     before_script: ['(cd "$(mktemp -d)" && npm install --global --prefix "$CI_PROJECT_DIR.tmp/firedrill" git+https://<repository>#<commit>)']
#     variables: { FIREDRILL_SUITE: gates/etcd.yaml, FIREDRILL_ENV: environments/staging.yaml }
#
# After a cancel, after_script cleans up, possibly in a new container. So install firedrill as above or in the image, and give
# credentials as CI/CD variables. A job's timeout skips after_script: set RUNNER_SCRIPT_TIMEOUT to five minutes less.
# Jobs of one project take turns through resource_group; others through `store:` in the environment file and FIREDRILL_LOCK_TIMEOUT.
.firedrill-gate:
  image: $FIREDRILL_IMAGE
  interruptible: false
  # Drills of two pipelines at once would be refused by the environment's lock.
  resource_group: firedrill
  variables:
    # It needs Node, sh and git.
    FIREDRILL_IMAGE: docker.io/library/node:26.15.1-bookworm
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
    # A plan as JSON or rendered manifests, and the manifests before: only the drills that concern the change are run.
    FIREDRILL_CHANGE: ''
    FIREDRILL_PREVIOUS: ''
    # The environment's name, if it is protected.
    FIREDRILL_ALLOW_PROTECTED: ''
    # How long to wait while another job uses the environment, such as 30m.
    FIREDRILL_LOCK_TIMEOUT: ''
    # Where receipts are uploaded with the aws CLI, such as s3://drill-receipts: a bucket with Object Lock.
    FIREDRILL_RECEIPTS: ''
  script:
    - |
      export PATH="$CI_PROJECT_DIR.tmp/firedrill/bin:$PATH"
      # Files that a pull request committed where results go would be uploaded, and so would everything that a link there points to.
      find runs firedrill-junit.xml -type l -delete 2> /dev/null || :
      { git ls-files -z -- runs firedrill-junit.xml ':(exclude,glob)runs/*.approval' 2> /dev/null || :; } | xargs -0 rm -rf --
      # Otherwise after_script would delete a committed path again, and this job's journals with it.
      git rm -rqf --cached --ignore-unmatch -- runs ':(exclude,glob)runs/*.approval' 2> /dev/null || :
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
      [ -z "$FIREDRILL_CHANGE" ] || set -- "$@" --change "$FIREDRILL_CHANGE"
      [ -z "$FIREDRILL_PREVIOUS" ] || set -- "$@" --previous "$FIREDRILL_PREVIOUS"
      [ "${CI_NODE_TOTAL:-1}" = 1 ] || set -- "$@" --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL"
      [ -z "$FIREDRILL_ALLOW_PROTECTED" ] || set -- "$@" --allow-protected "$FIREDRILL_ALLOW_PROTECTED"
      [ -z "$FIREDRILL_LOCK_TIMEOUT" ] || set -- "$@" --lock-timeout "$FIREDRILL_LOCK_TIMEOUT"
      code=0
      FIREDRILL_JOB=$CI_JOB_ID $FIREDRILL gate "$@" || code=$?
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
      find runs firedrill-junit.xml -type l -delete 2> /dev/null || :
      { git ls-files -z -- runs 2> /dev/null || :; } | xargs -0 rm -rf --
      $FIREDRILL recover --job "$CI_JOB_ID" --yes ${FIREDRILL_ENV:+--env "$FIREDRILL_ENV" --env-from "$FIREDRILL_ENV_FROM"}
  artifacts:
    when: always
    paths: [runs/]
    reports: { junit: firedrill-junit.xml }

# Undoes overdue faults, such as those of a lost runner. Extend it like the gate, and add a pipeline schedule for the default
# branch, such as */10 * * * *, with the variable FIREDRILL_SWEEP=true. Keep your other jobs out of that pipeline.
.firedrill-sweep:
  image: $FIREDRILL_IMAGE
  interruptible: false
  # Not the gate's group, which a lost job keeps until it times out.
  resource_group: firedrill-sweep
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule" && $FIREDRILL_SWEEP == "true" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  variables:
    FIREDRILL_IMAGE: docker.io/library/node:26.15.1-bookworm
    FIREDRILL: firedrill
    FIREDRILL_ENV: environments/default.yaml
  script:
    - |
      export PATH="$CI_PROJECT_DIR.tmp/firedrill/bin:$PATH"
      $FIREDRILL recover --sweep --expired --yes --env "$FIREDRILL_ENV"
