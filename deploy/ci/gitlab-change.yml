# Pin <commit> below to the commit of firedrill that you have reviewed, and your image to its digest: it has Node, git and tofu.
#
# A .gitlab-ci.yml for the whole way of a change: forecast on the merge request; after the merge, apply to staging under
# `during`, run the drills that concern it, and promote. It expects infra/<stage>/ and environments/<stage>.yaml.
# Give merge requests read-only credentials, and keep the others in protected variables.
include:
  - project: <group>/firedrill
    ref: <commit>
    file: [deploy/ci/gitlab-forecast.yml, deploy/ci/gitlab-during.yml, deploy/ci/gitlab.yml]

stages: [forecast, staging, gate, review, promote]

.merged:
  image: <registry>/tofu-and-node
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  variables:
    STAGE: staging
    FIREDRILL_ENV: environments/$STAGE.yaml
    FIREDRILL_CHANGE: infra/$STAGE/plan.json
    FIREDRILL_COMMAND: tofu -chdir=infra/$STAGE apply -input=false plan.out
    FIREDRILL_LOCK_TIMEOUT: 30m
  before_script:
    - &install (cd "$(mktemp -d)" && npm install --global --prefix "$CI_PROJECT_DIR.tmp/firedrill" 'git+https://<repository>#<commit>')
    - &init tofu -chdir="infra/$STAGE" init -input=false

.plan:
  extends: [.firedrill-forecast, .merged]
  before_script:
    - *install
    - *init
    - tofu -chdir="infra/$STAGE" plan -input=false -lock=false -out plan.out
    - tofu -chdir="infra/$STAGE" show -json plan.out > "$FIREDRILL_CHANGE"

# Drops the forecast's own artifacts, whose expose_as doesn't work with paths that have variables.
.bare-plan:
  extends: .plan
  artifacts: null

# A plan holds secrets in plain text, so only later jobs may download it.
.kept-plan:
  extends: .bare-plan
  artifacts:
    access: none
    when: always
    reports: { junit: firedrill-forecast.xml }
    expire_in: 1 day
    paths: [infra/$STAGE/plan.out, infra/$STAGE/plan.json]

forecast:
  extends: .plan
  stage: forecast
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  # From the checkout, so that an acceptance is reviewed with its change. It starts as `accepted: []`.
  variables: { FIREDRILL_ACCEPTED: environments/accepted-risks.yaml }

plan-staging:
  extends: .kept-plan
  stage: forecast

apply-staging:
  extends: [.firedrill-during, .merged]
  stage: staging
  dependencies: [plan-staging]

gate:
  extends: [.firedrill-gate, .merged]
  stage: gate
  dependencies: [plan-staging]

plan-production:
  extends: .kept-plan
  stage: review
  dependencies: []
  variables: { STAGE: production }

promote:
  extends: [.firedrill-during, .merged]
  stage: promote
  dependencies: [plan-production]
  when: manual
  # By default, GitLab lets a manual job fail without failing the pipeline.
  allow_failure: false
  environment: production
  variables: { STAGE: production, FIREDRILL_ALLOW_PROTECTED: production }
