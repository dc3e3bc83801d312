# Pin <commit> below to the commit of firedrill that you have reviewed; third-party actions are already pinned.
#
# A workflow for .github/workflows/ with the whole way of a change: forecast on the pull request; after the merge, apply to
# staging under `during`, run the drills that concern it, and promote. It expects infra/<stage>/ and environments/<stage>.yaml.
# Add your own steps that install tofu and get credentials, which are read-only for pull requests.
# A plan holds secrets in plain text, so it never leaves its job.
name: change
on:
  pull_request: {}
  push: { branches: [main] }
permissions: { contents: read }
concurrency: { group: 'change-${{ github.ref }}', cancel-in-progress: false }
jobs:
  forecast:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0 }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26.15.1, package-manager-cache: false }
      - run: cd "$(mktemp -d)" && npm install --global 'git+https://<repository>#<commit>'
      - name: Plan
        working-directory: infra/staging
        run: |
          tofu init -input=false
          tofu plan -input=false -lock=false -out plan.out
          tofu show -json plan.out > plan.json
      - uses: <owner>/firedrill/deploy/ci/github/forecast@<commit>
        with:
          change: infra/staging/plan.json
          env: environments/staging.yaml
          # From the checkout, so that an acceptance is reviewed with its change. It starts as `accepted: []`.
          accepted: environments/accepted-risks.yaml

  staging:
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    environment: staging
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0 }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26.15.1, package-manager-cache: false }
      - run: cd "$(mktemp -d)" && npm install --global 'git+https://<repository>#<commit>'
      - name: Plan
        working-directory: infra/staging
        run: |
          tofu init -input=false
          tofu plan -input=false -out plan.out
          tofu show -json plan.out > plan.json
      - uses: <owner>/firedrill/deploy/ci/github/forecast@<commit>
        with:
          change: infra/staging/plan.json
          env: environments/staging.yaml
      - uses: <owner>/firedrill/deploy/ci/github/during@<commit>
        with:
          command: tofu -chdir=infra/staging apply -input=false plan.out
          env: environments/staging.yaml
          lock-timeout: 30m
          artifact: firedrill-apply-staging
      - uses: <owner>/firedrill/deploy/ci/github@<commit>
        with:
          suite: gate.yaml
          # A drill that failed for an earlier commit only runs again if this one concerns it: revert or fix that commit first.
          change: infra/staging/plan.json
          env: environments/staging.yaml
          lock-timeout: 30m

  promote:
    needs: staging
    runs-on: ubuntu-latest
    # Give this environment required reviewers to promote by hand.
    environment: production
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0 }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26.15.1, package-manager-cache: false }
      - run: cd "$(mktemp -d)" && npm install --global 'git+https://<repository>#<commit>'
      - name: Plan
        working-directory: infra/production
        run: |
          tofu init -input=false
          tofu plan -input=false -out plan.out
          tofu show -json plan.out > plan.json
      - uses: <owner>/firedrill/deploy/ci/github/forecast@<commit>
        with:
          change: infra/production/plan.json
          env: environments/production.yaml
      - uses: <owner>/firedrill/deploy/ci/github/during@<commit>
        with:
          command: tofu -chdir=infra/production apply -input=false plan.out
          env: environments/production.yaml
          lock-timeout: 30m
          artifact: firedrill-apply-production
          allow-protected: production
