# Every shard and benchmark, each on a machine of its own. scripts/test/left-out.ts lists what isn't tested.
name: nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency: nightly

defaults:
  run:
    shell: bash

jobs:
  plan:
    runs-on: ubuntu-24.04
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26 }
      - run: npm ci
      - id: list
        run: |
          jobs=$(node scripts/nightly.ts)
          echo "jobs=$jobs" >>"$GITHUB_OUTPUT"
          node scripts/nightly.ts --left-out | tee -a "$GITHUB_STEP_SUMMARY"

  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26 }
      - run: npm test -- unit && npm run typecheck && npm run lint

  linux:
    name: ${{ matrix.name }}
    needs: plan
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.jobs) }}
    steps:
      # One test runs an earlier release from the history.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false, fetch-depth: 0 }
      - name: Fetch micromamba and Go
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix /opt/tools --override-channels --channel conda-forge micromamba go-nocgo
      - name: Fetch Linkerd's official release
        if: startsWith(matrix.name, 'mesh-')
        env:
          GH_TOKEN: ${{ github.token }}
          RELEASE: edge-26.8.3
        working-directory: /opt/tools
        run: |
          gh release download "$RELEASE" --repo linkerd/linkerd2 --pattern "linkerd2-cli-$RELEASE-linux-amd64" --output linkerd
          chmod +x linkerd
          ./linkerd install --ignore-cluster | awk '$1 == "image:" && NF == 2 { print $2 }' | sort -u >images
          xargs -n 1 docker pull <images
          xargs docker save --output images.tar <images
          printf '%s\n' "FIREDRILL_LINKERD=$PWD/linkerd" "FIREDRILL_LINKERD_IMAGES=$PWD/images.tar" >>"$GITHUB_ENV"
      - name: Run as root on Debian 12
        env:
          COMMAND: ${{ matrix.command }}
        # The caches and /tmp are volumes, as overlays can't be mounted on the container's own.
        run: |
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          docker run --rm --init --privileged --cgroupns=host --shm-size=2g \
            --volume "$PWD:/checkout:ro" --volume /opt/tools:/opt/tools:ro --volume "$RUNNER_TEMP/failed:/failed" \
            --volume /var/cache --volume /tmp --workdir /firedrill \
            --env CI --env COMMAND --env FIREDRILL_LINKERD --env FIREDRILL_LINKERD_IMAGES --env FIREDRILL_TEST_FAILED=/failed \
            node:26-bookworm sh -ec 'cp -r /checkout/. .; apt-get update -q; PATH=$PATH:/opt/tools/bin; eval "$COMMAND"'
      - if: failure() || cancelled()
        run: sudo chmod -R a+rX "$RUNNER_TEMP/failed"
      - name: Keep the journals of failed tests
        if: failure() || cancelled()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: journals-${{ matrix.name }}
          path: ${{ runner.temp }}/failed
          if-no-files-found: ignore
          retention-days: 14
