# Pin <commit> below to the commit of firedrill that you have reviewed; third-party actions are already pinned.
#
# A workflow for .github/workflows/: undoes overdue faults, such as those of a lost runner, and leaves a run that is under way alone.
# Give it the same credentials as the gate. GitHub starts schedules late when it is busy.
name: firedrill sweep
on:
  schedule:
    - cron: '3/10 * * * *'
  workflow_dispatch: {}
permissions: { contents: read }
# Not the gate's group: a job that waits there cancels the one that waited before it.
concurrency: { group: firedrill-sweep, cancel-in-progress: false }
jobs:
  sweep:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26.15.1, package-manager-cache: false }
      - run: cd "$(mktemp -d)" && npm install --global 'git+https://<repository>#<commit>'
      - run: firedrill recover --sweep --expired --yes --env environments/default.yaml
